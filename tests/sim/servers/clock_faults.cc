// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/clock_faults.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "apiserver/auth/tokens.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/time/clock_vote.h"
#include "cluster/tokens/bootstrap_token.h"

namespace coracle::sim {
namespace {

constexpr Duration kOneDay = minutes(24 * 60);
constexpr Duration kClockErrors[] = {seconds(3),         minutes(5),        kOneDay * 2,
                                     kOneDay * 40,       kOneDay * 200,     kOneDay * 730,
                                     kOneDay * 365 * 15, kOneDay * 365 * 50};
constexpr std::string_view kJoinSecret = "0123456789abcdef";

struct Credential {
  std::string what;
  bool is_valid = true;
  pki::KeyAndCertificate certificate = {};
  std::string token = {};
  bool is_for_joining = false;
};

class CredentialJudge {
 public:
  explicit CredentialJudge(Cluster& cluster) : cluster_(cluster) {}

  void issue(size_t server);
  void issue_while_ahead(size_t server);
  void check(std::string_view when);

 private:
  std::string mint(Server& server, Duration life);
  std::string mint_for_pod(size_t server);
  pki::KeyAndCertificate certify(Server& server, Duration life);
  std::string create_join_token(size_t server, Duration life);
  Reply present(const Credential& credential, size_t server);

  Cluster& cluster_;
  std::unique_ptr<ApiClient> anonymous_;
  std::vector<Credential> credentials_;
  int join_tokens_ = 0;
};

// Not through the API, which grants no life as short as a second.
std::string CredentialJudge::mint(Server& server, Duration life) {
  apiserver::TokenTerms terms;
  terms.ns = terms.account = "default";
  terms.account_uid = cluster_.ledger.get(api::kServiceAccount, "default", "default")->uid();
  terms.seconds = life.seconds();
  apiserver::Tokens tokens(server.clock(), server.random(), server.store(),
                           server.identity().service_account_key);
  return tokens.mint(terms)->text;
}

std::string CredentialJudge::mint_for_pod(size_t server) {
  cluster_.create(server, "/api/v1/namespaces/default/pods",
                  R"({"metadata":{"name":"bearer"},"spec":{"schedulerName":"none",
                      "containers":[{"name":"main","image":"busybox"}]}})");
  const Reply reply = cluster_.call(
      server, api_request("POST", "/api/v1/namespaces/default/serviceaccounts/default/token",
                          R"({"spec":{"boundObjectRef":{"kind":"Pod","name":"bearer"}}})"));
  json::Tree tree;
  const Result<json::Node> answer = tree.parse(reply.body);
  if (reply.ok() && answer) return std::string((*answer)["status"]["token"].string());
  cluster_.findings.add("a TokenRequest was answered " + reply.text());
  return {};
}

// As `coracle kubeconfig` does.
pki::KeyAndCertificate CredentialJudge::certify(Server& server, Duration life) {
  pki::CertificateOptions options;
  options.common_name = "alice";
  options.not_after = server.clock().trusted() + life;
  server.clock().note_expiry(options.not_after);
  return *pki::issue(options, {server.identity().ca_key_pem, server.identity().ca_pem},
                     server.random());
}

std::string CredentialJudge::create_join_token(size_t server, Duration life) {
  cluster::BootstrapToken token;
  token.id = std::to_string(100'000 + ++join_tokens_);
  token.secret = kJoinSecret;
  token.issued = cluster_.server(server).clock().trusted();
  token.expires = *token.issued + life;
  cluster_.create(server, "/api/v1/namespaces/kube-system/secrets",
                  cluster::token_secret_body(token));
  return join({token.id, ".", token.secret});
}

// Certificates only the first time: each costs a handshake with each server at every check.
void CredentialJudge::issue(size_t index) {
  if (!cluster_.findings.none()) return;
  Server& server = cluster_.server(index);
  const auto add = [&](std::string_view what, bool is_valid) -> Credential& {
    return credentials_.emplace_back(Credential{join({what, " from ", server.name()}), is_valid});
  };
  const bool is_first = credentials_.empty();
  add("a Pod's token", true).token = mint_for_pod(index);
  for (const bool is_valid : {true, false}) {
    const Duration life = is_valid ? minutes(60) : seconds(1);
    add("a token", is_valid).token = mint(server, life);
    if (is_first) add("a certificate", is_valid).certificate = certify(server, life);
    if (!is_valid) continue;  // refusals of join tokens are rate-limited
    Credential& joining = add("a join token", true);
    joining.is_for_joining = true;
    joining.token = create_join_token(index, life);
  }
  cluster_.run_for(seconds(5));  // more than clocks that count as right differ by
}

// A Pod keeps its token. One that nothing else can end must not last for years.
void CredentialJudge::issue_while_ahead(size_t server) {
  credentials_.push_back({"a Pod's token from the future", true, {}, mint_for_pod(server)});
  credentials_.push_back(
      {"a token from the future", false, {}, mint(cluster_.server(server), minutes(60))});
  credentials_.push_back(
      {"a join token from the future", true, {}, create_join_token(server, minutes(60)), true});
}

Reply CredentialJudge::present(const Credential& credential, size_t server) {
  http::Request request = api_request("GET", "/api");
  // The token is checked before the name, which is taken.
  if (credential.is_for_joining)
    request = api_request("POST", "/coracle/v1/join",
                          R"({"role":"agent","nodeName":"server-1","publicKey":"none"})");
  if (!credential.token.empty())
    request.headers.push_back({"authorization", "Bearer " + credential.token});
  const bool has_certificate = credential.token.empty();
  const std::unique_ptr<ApiClient> own =
      has_certificate ? cluster_.make_client(credential.certificate, true) : nullptr;
  return cluster_.call(has_certificate ? *own : *anonymous_, server, std::move(request));
}

void CredentialJudge::check(std::string_view when) {
  cluster_.heal();
  cluster_.expect(join({"the agent connects ", when}), seconds(60),
                  [&] { return cluster_.agent->is_connected(); });
  anonymous_ = cluster_.make_client({}, true);
  for (size_t server = 0; server < kServers; ++server) {
    for (const Credential& credential : credentials_) {
      if (!cluster_.findings.none()) return;
      const Reply reply = present(credential, server);
      const int refusal = credential.token.empty() ? 0 : 401;
      const int acceptance = credential.is_for_joining ? 409 : 200;
      if (reply.status == (credential.is_valid ? acceptance : refusal)) continue;
      cluster_.findings.add(
          join({when, ", ", cluster_.server(server).name(), " answered ", credential.what,
                credential.is_valid ? "" : ", which is not valid,", " with ", reply.text()}));
    }
  }
}

Device& any_device(Cluster& cluster) {
  const size_t leader = cluster.leader();
  if (leader < kServers && cluster.dice.chance(30)) return cluster.server(leader);
  return *cluster.devices()[static_cast<size_t>(cluster.dice.below(kServers + 1))];
}

size_t any_server(Cluster& cluster) {
  return static_cast<size_t>(cluster.dice.below(kServers));
}

void reboot_all(Cluster& cluster) {
  for (Device* device : cluster.devices())
    device->cut_power();
  cluster.heal();
}

void one_wrong_clock(Cluster& cluster, CredentialJudge& judge) {
  Device& device = any_device(cluster);
  set_one_clock_wrong(cluster, device);
  cluster.run_for(seconds(6));
  if (cluster.dice.chance(30)) reboot_all(cluster);
  if (cluster.dice.chance(50)) device.cut_power();
  cluster.heal();
  judge.issue(any_server(cluster));
  judge.check(join({"while the clock of ", device.name(), " is wrong"}));
  if (cluster.dice.chance(50)) device.cut_power();  // it is corrected while it is off
}

// Each counts from its own boot.
void all_boot_in_1970(Cluster& cluster, CredentialJudge& judge) {
  std::vector<Device*> devices = cluster.devices();
  std::rotate(devices.begin(), devices.begin() + static_cast<int>(any_server(cluster)),
              devices.end());
  for (Device* device : devices)
    device->cut_power();
  for (Device* device : devices) {
    device->machine().clock().set_wall({});
    cluster.start(*device);
    cluster.run_for(device == devices[0] ? seconds(70) + cluster.up_to(minutes(2)) : seconds(2));
  }
  cluster.heal();
  for (const auto& server : cluster.servers) {
    const Wall first = cluster.server(0).clock().trusted();
    if (cluster::time_between(server->clock().trusted(), first) > seconds(2))
      cluster.findings.add("servers that booted in 1970 disagree about the time");
  }
  judge.issue(any_server(cluster));
  judge.check("after a boot in 1970");
}

// As with a wrong time server. Nothing is promised until it is over.
void all_clocks_ahead(Cluster& cluster, CredentialJudge& judge) {
  const Wall wrong = cluster.right_time() + kOneDay * (cluster.dice.chance(50) ? 730 : 365 * 15);
  for (Device* device : cluster.devices())
    device->machine().clock().set_wall(wrong);
  cluster.run_for(seconds(6));
  judge.issue_while_ahead(any_server(cluster));
  cluster.agent->cut_power();
  cluster.start(*cluster.agent);
  cluster.run_for(seconds(5));
  if (cluster.dice.chance(50)) any_device(cluster).cut_power();
}

}  // namespace

void correct_clocks(Cluster& cluster) {
  for (Device* device : cluster.devices())
    device->machine().clock().mend_wall();
}

void set_one_clock_wrong(Cluster& cluster, Device& device) {
  correct_clocks(cluster);
  const Duration error = kClockErrors[cluster.dice.below(std::size(kClockErrors))];
  const Wall wrong = cluster.right_time() + error * (cluster.dice.chance(60) ? 1 : -1);
  LOG(kInfo, "sim: wrong clock", kv("device", device.name()), kv("time", rfc3339(wrong)));
  device.machine().clock().set_wall(wrong);
}

void check_credentials_through_clock_faults(Cluster& cluster) {
  constexpr void (*kClockFaults[])(Cluster&, CredentialJudge&) = {
      one_wrong_clock, one_wrong_clock, all_boot_in_1970, all_clocks_ahead};
  CredentialJudge judge(cluster);
  judge.issue(any_server(cluster));
  if (!cluster.findings.none()) return;
  kClockFaults[cluster.dice.below(std::size(kClockFaults))](cluster, judge);
  correct_clocks(cluster);
  cluster.run_for(seconds(6));
  if (cluster.dice.chance(50)) reboot_all(cluster);
  judge.check("once the clocks are right");
}

}  // namespace coracle::sim
