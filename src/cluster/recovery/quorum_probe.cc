// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/quorum_probe.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "cluster/join.h"

namespace coracle::cluster {

namespace {

constexpr Duration kProbeTimeout = seconds(5);

}  // namespace

// The administrator's certificate may have been revoked since this server last ran. Each server
// is therefore also asked for its readiness, which needs no certificate but can be a moment old.
Result<> QuorumProbe::start(const std::vector<port::Endpoint>& servers,
                            const Identity& identity,
                            Callback<std::string> done) {
  ASSERT(pending_ == 0);
  targets_.clear();
  answers_.clear();
  if (servers.empty()) {
    done.complete({});
    return {};
  }
  for (const port::Endpoint& server : servers) {
    Target& target = *targets_.emplace_back(std::make_unique<Target>(host_));
    target.server = server;
    TRY(target.read.connect(server, api_server_tls(identity.ca_bundle, identity.admin)));
    TRY(target.readiness.connect(server, api_server_tls(identity.ca_bundle)));
  }
  for (const auto& target : targets_) {
    send(*target, target->read, "/api/v1/namespaces", "limit=1", target->read_status);
    send(*target, target->readiness, "/readyz", {}, target->readiness_status);
  }
  pending_ = 2 * targets_.size();
  done_ = std::move(done);
  timer_->arm(host_.clock().now() + kProbeTimeout);
  return {};
}

void QuorumProbe::send(
    Target& target, ApiCall& call, std::string path, std::string query, int& status) {
  http::Request request;
  request.method = "GET";
  request.path = std::move(path);
  request.query = std::move(query);
  call.send(request, [this, &target, &status](const ApiResponse& response) {
    status = response.status;
    if (response.body && &status == &target.read_status)
      target.version =
          parse_unsigned(api::skim(*response.body, {"metadata", "resourceVersion"})).value_or(0);
    if (--pending_ == 0 || !with_quorum().empty()) timer_->arm(host_.clock().now());
  });
}

std::string QuorumProbe::with_quorum() const {
  for (const auto& target : targets_) {
    const int read = target->read_status;
    if (target->version >= ignored_from_) continue;
    if (read == 200 || (read == 401 && target->readiness_status == 200))
      return endpoint_text(target->server);
  }
  return {};
}

void QuorumProbe::on_alarm(port::Timer&) {
  std::string address = with_quorum();
  for (const auto& target : targets_)
    answers_.push_back({target->server.host, target->readiness_status >= 500, target->version});
  targets_.clear();
  pending_ = 0;
  done_.complete(std::move(address));
}

}  // namespace coracle::cluster
