// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/daemon/simulated_cluster.h"

#include <cstdlib>

#include <gtest/gtest.h>

#include "api/skim.h"
#include "base/log.h"
#include "base/search.h"
#include "cluster/join.h"

namespace coracle::daemon {

namespace {

constexpr const char* kConfigMaps = "/api/v1/namespaces/default/configmaps";

}  // namespace

SimulatedCluster::SimulatedCluster(uint64_t seed) : world(seed) {
  if (std::getenv("CORACLE_TEST_LOG") == nullptr) set_log_sink([](Level, std::string_view) {});
}

SimulatedDevice& SimulatedCluster::add(const std::string& role) {
  auto device =
      std::make_unique<SimulatedDevice>(world, "gw" + std::to_string(devices_.size()), role);
  device->config.token = "abcdef.0123456789abcdef";
  if (!devices_.empty()) device->config.join = devices_.front()->address();
  return *devices_.emplace_back(std::move(device));
}

void SimulatedCluster::form(size_t servers, size_t agents) {
  while (devices_.size() < servers + agents)
    add(devices_.size() < servers ? "server" : "agent");
  for (const auto& device : devices_) {
    device->start();
    ASSERT_EQ(await_health(*device), "");
  }
  ASSERT_EQ(await_voters(servers), "");
}

std::string SimulatedCluster::await_health(SimulatedDevice& device) {
  Result<std::string> health = std::string();
  for (int second = 0; second < 90 && device.is_running(); ++second) {
    world.run_for(seconds(1));
    health = device.command({"health"});
    if (health) return {};
  }
  return join({device.config.node_name, " is in phase ", phase_name(device.phase()), ": ",
               device.is_running() ? health.error().message : device.failure()});
}

std::string SimulatedCluster::await_voters(size_t count) {
  std::string text;
  for (int second = 0; second < 90; ++second) {
    const Result<std::string> listed = devices_.front()->command({"member", "list"});
    text = listed ? *listed : listed.error().message;
    const std::vector<std::string_view> lines = split(trim(text), '\n');
    const auto voters = std::ranges::count_if(
        lines, [](std::string_view line) { return contains(line, " voter"); });
    if (static_cast<size_t>(voters) == count && !contains(text, " learner")) return {};
    world.run_for(seconds(1));
  }
  return "members: " + text;
}

cluster::ApiResponse SimulatedCluster::request(SimulatedDevice& server,
                                               const std::string& method,
                                               const std::string& path,
                                               const std::string& body) {
  http::Request sent;
  sent.method = method;
  sent.path = path;
  sent.headers = {{"content-type", "application/json"}};
  sent.body = body;
  std::optional<cluster::ApiResponse> response;
  cluster::ApiCall call(laptop_);
  call.send_to({server.address(), 6443},
               cluster::api_server_tls(server.pki_file("ca.crt"), {server.pki_file("admin.key"),
                                                                   server.pki_file("admin.crt")}),
               sent, [&](cluster::ApiResponse received) { response = std::move(received); });
  ASSERT(world.run_until([&] { return response.has_value(); }, seconds(11)));
  return *response;
}

bool SimulatedCluster::write(SimulatedDevice& server, const std::string& name) {
  return request(server, "POST", kConfigMaps, join({R"({"metadata":{"name":")", name, "\"}}"}))
             .status == 201;
}

bool SimulatedCluster::has(SimulatedDevice& server, const std::string& name) {
  return request(server, "GET", join({kConfigMaps, "/", name})).status == 200;
}

std::string SimulatedCluster::get(SimulatedDevice& server,
                                  const std::string& path,
                                  std::initializer_list<std::string_view> field) {
  const Result<std::string> body = request(server, "GET", path).body;
  if (body) return std::string(api::skim_value(*body, field));
  ADD_FAILURE() << path << ": " << body.error().message;
  return {};
}

std::string SimulatedCluster::term(SimulatedDevice& server) {
  const Result<std::string> status = server.command({"standing"});
  for (const std::string_view line : split(status ? *status : status.error().message, '\n')) {
    if (line.starts_with("term: ")) return std::string(line);
  }
  ADD_FAILURE() << "no term";
  return {};
}

}  // namespace coracle::daemon
