// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/cluster.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "cluster/tokens/bootstrap_token.h"
#include "tests/sim/servers/clock_faults.h"
#include "tests/sim/servers/invariants.h"

namespace coracle::sim {
namespace {

constexpr std::string_view kTokenId = "abcdef";
constexpr std::string_view kTokenSecret = "0123456789abcdef";

bool has_three_voters(Server& server) {
  const std::vector<store::Member>& members = server.store().membership().members();
  return members.size() == kServers &&
         std::ranges::count(members, store::MemberRole::kVoter, &store::Member::role) == kServers;
}

}  // namespace

Cluster::Cluster(uint64_t seed)
    : world(seed),
      net(world.machine("wire").clock(), seed),
      clock_reports(net, world.machine("wire").clock()) {
  for (size_t i = 1; i <= kServers; ++i)
    servers.push_back(std::make_unique<Server>(world, net, clock_reports, ledger, findings,
                                               "server-" + std::to_string(i)));
  agent = std::make_unique<Agent>(world, ledger, findings, "agent");
}

void Cluster::form() {
  if (dice.chance(40))
    set_one_clock_wrong(
        *this, *devices()[dice.chance(50) ? 0 : static_cast<size_t>(dice.below(kServers + 1))]);
  start(server(0));
  if (!findings.none()) return;
  connect_client();
  cluster::BootstrapToken token;
  token.id = kTokenId;
  token.secret = kTokenSecret;
  token.role = "server";
  create(0, "/api/v1/namespaces/kube-system/secrets", cluster::token_secret_body(token));
  add(server(1), 0);
  add(server(2), dice.chance(50) ? 0 : 1);
  add(*agent, static_cast<size_t>(dice.below(kServers)));
  if (findings.none() && !server(0).load_image()) findings.add("the image was not loaded");
  correct_clocks(*this);
  heal();
  create_fixtures();
}

// The administrator gets in whatever the founder's clock says.
void Cluster::connect_client() {
  const cluster::Identity& identity = server(0).identity();
  pki::CertificateOptions admin;
  admin.common_name = "admin";
  admin.organizations = {"system:masters"};
  admin.not_after = right_time() + minutes(int64_t{100} * 365 * 24 * 60);
  client = make_client(
      *pki::issue(admin, {identity.ca_key_pem, identity.ca_pem}, server(0).random()), false);
}

std::unique_ptr<ApiClient> Cluster::make_client(const pki::KeyAndCertificate& own,
                                                bool checks_dates) {
  port_sim::Machine& laptop = world.machine("laptop");
  if (first_ca_.empty()) first_ca_ = server(0).identity().ca_pem;
  http::TlsClientOptions tls;
  tls.ca_pem = first_ca_;
  tls.certificate_pem = own.certificate_pem;
  tls.key_pem = own.key_pem;
  tls.ignore_dates = !checks_dates;
  tls.server_name = "kubernetes";
  tls.http2 = true;
  std::vector<std::string> addresses;
  for (const auto& each : servers)
    addresses.push_back(each->machine().address());
  return std::make_unique<ApiClient>(laptop, std::move(addresses),
                                     *http::make_tls_client(tls, laptop.random()));
}

void Cluster::create_fixtures() {
  for (const std::string_view ns : {kQuotaNamespace, kBudgetNamespace})
    create(0, "/api/v1/namespaces", join({R"({"metadata":{"name":")", ns, "\"}}"}));
  create(0, join({"/api/v1/namespaces/", kQuotaNamespace, "/resourcequotas"}),
         join({R"({"metadata":{"name":"quota"},"spec":{"hard":{"secrets":")",
               std::to_string(kQuotaSecrets), "\"}}}"}));
  create(0, join({"/apis/policy/v1/namespaces/", kBudgetNamespace, "/poddisruptionbudgets"}),
         join({R"({"metadata":{"name":"budget"},"spec":{"minAvailable":)",
               std::to_string(kBudgetMinAvailable),
               R"(,"selector":{"matchLabels":{"app":"sim"}}}})"}));
  create(0, "/apis/apps/v1/namespaces/default/statefulsets",
         R"({"metadata":{"name":"db"},"spec":{"replicas":2,"selector":{"matchLabels":{"app":"db"}},
             "template":{"metadata":{"labels":{"app":"db"}},"spec":{"terminationGracePeriodSeconds":1,
             "containers":[{"name":"main","image":"busybox","imagePullPolicy":"Never"}]}}}})");
  run_for(seconds(1));
}

void Cluster::add(Device& device, size_t through) {
  if (!findings.none()) return;
  device.config().join = server(through).machine().address();
  device.config().token = join({kTokenId, ".", kTokenSecret});
  port_sim::SimDisk& disk = device.machine().disk();
  while (&device != agent.get() && dice.chance(30)) {
    disk.faults().power_off_at = disk.platter().operations() + dice.between(1, 150);
    static_cast<void>(device.start());
    device.cut_power();
    ++power_cuts_in_joins;
  }
  start(device);
  if (!findings.none()) return;
  const Result<> loaded = device.load_image();
  if (!loaded) findings.add(join({device.name(), " joined, but ", loaded.error().message}));
}

void Cluster::start(Device& device) {
  if (device.is_up()) return;
  const Result<> started = device.start();
  if (!started) findings.add(join({device.name(), " did not start: ", started.error().message}));
}

Duration Cluster::up_to(Duration most) {
  return {static_cast<int64_t>(dice.below(static_cast<uint64_t>(most.ns)))};
}

Reply Cluster::call(size_t to, http::Request request, Duration limit) {
  return call(*client, to, std::move(request), limit);
}

Reply Cluster::call(ApiClient& as, size_t to, http::Request request, Duration limit) {
  struct Awaited final : Receiver {
    void on_reply(const Reply& given) override { reply = given; }
    std::optional<Reply> reply;
  } awaited;
  as.send(to, std::move(request), awaited);
  wait_for([&] { return awaited.reply.has_value(); }, limit);
  as.forget(awaited);
  return awaited.reply.value_or(Reply{to, 0, {}});
}

void Cluster::create(size_t through, const std::string& path, const std::string& body) {
  Reply reply;
  for (int attempt = 0; attempt < 20 && findings.none(); ++attempt) {
    reply = call(through, api_request("POST", path, body));
    if (reply.ok() || reply.status == 409) return;
    run_for(milliseconds(200));
  }
  findings.add(join({"POST ", path, " was answered ", reply.text()}));
}

void Cluster::heal() {
  if (!findings.none()) return;
  net.heal();
  for (const auto& each : servers)
    world.net().cut(agent->machine().number(), each->machine().number(), false);
  for (Device* device : devices()) {
    device->heal_disk();
    start(*device);
  }
  expect("three ready servers after the faults have ended", seconds(90), [this] {
    const size_t leading = leader();
    return leading < kServers && std::ranges::all_of(servers, [&](const auto& each) {
             return each->store().version() == server(leading).store().version() &&
                    has_three_voters(*each) && is_api_endpoint(*each);
           });
  });
}

size_t Cluster::leader() {
  size_t found = kServers;
  raft::Term term = 0;
  for (size_t i = 0; i < kServers; ++i) {
    if (!server(i).is_up()) continue;
    const store::Standing standing = server(i).standing();
    if (!standing.leading || standing.term < term) continue;
    found = i;
    term = standing.term;
  }
  return found;
}

std::vector<Device*> Cluster::devices() {
  std::vector<Device*> all;
  for (const auto& each : servers)
    all.push_back(each.get());
  all.push_back(agent.get());
  return all;
}

bool Cluster::is_api_endpoint(Server& asked) const {
  const api::ObjectRef slice = ledger.get(api::kEndpointSlice, "default", "kubernetes");
  const std::string address = join({"[\"", asked.machine().address(), "\"]"});
  return slice && slice->text().find(address) != std::string_view::npos;
}

UserContext Cluster::user_context() {
  return {world.machine("laptop").clock(), dice, *client, ledger, findings};
}

}  // namespace coracle::sim
