// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/join.h"

#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "cluster/api_session.h"
#include "cluster/certificate_renewal.h"
#include "cluster/join/join_addresses.h"
#include "cluster/join/server_join.h"
#include "cluster/key_set.h"
#include "cluster/node_identity.h"
#include "cluster/startup/daemon_status.h"
#include "cluster/startup/former_server.h"
#include "cluster/startup/node_name.h"
#include "config/node_taints.h"
#include "config/release.h"
#include "pki/digest.h"
#include "pki/integrity.h"
#include "pki/join_token.h"
#include "pki/token.h"

namespace coracle::cluster {

namespace {

constexpr Duration kRetryAfter = seconds(3);
constexpr size_t kTellEvery = 20;  // attempts
// The name that only certificates of API servers carry, whatever their addresses are today.
constexpr std::string_view kServerName = "kubernetes";

struct Attempt {
  Host machine;
  port::Endpoint server;
  const pki::JoinToken& token;
  bool reached = false;      // the server has given a final answer
  bool is_verified = false;  // the token has vouched for the server
};

// Busy, throttling and leaderless servers are asked again.
bool is_final(int status) {
  return status != 0 && status != 429 && status < 500;
}

Result<std::string> fetch_authority(Attempt& attempt) {
  http::TlsClientOptions tls;
  tls.server_name = std::string(kServerName);
  tls.unverified = true;
  const auto session = TRY(ApiSession::open(attempt.machine, attempt.server, tls));
  const Result<std::string> text =
      session->get("/coracle/v1/authority", "token=" + attempt.token.id);
  attempt.reached = is_final(session->status());
  if (!text) return text.error();
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(*text));
  std::string authority(answer["authority"].string());
  const std::string at = endpoint_text(attempt.server);
  if (!attempt.token.pin.empty()) {
    if (TRY(pki::authority_pin(authority)) == attempt.token.pin) return authority;
    return fail(Code::kUnauthorized,
                join({"the CA of the server at ", at,
                      " does not match the CA hash in the token: the token is for another cluster, "
                      "or the connection is intercepted; check --join, and create a token with "
                      "`coracle token create` on a server of that cluster"}));
  }
  const std::string_view code = answer["code"].string();
  if (code.empty())
    return fail(Code::kUnauthorized,
                join({"the server at ", at,
                      " does not know the token: it is mistyped, revoked or for another cluster; "
                      "create one with `coracle token create` on a server"}));
  if (!pki::equal_in_constant_time(code, pki::authority_code(authority, attempt.token.secret)))
    return fail(Code::kUnauthorized, join({"the server at ", at,
                                           " cannot prove that it knows the token; check --join "
                                           "and --token"}));
  return authority;
}

Result<std::string> request_body(const Application& application) {
  json::Tree tree;
  const json::Node body = tree.make_object();
  body.set("version", std::string_view(kRelease.version));
  body.set("role", std::string_view(application.role));
  body.set("nodeName", std::string_view(application.node_name));
  body.set("publicKey", std::string_view(application.public_key));
  body.set("restrictedLabels", true);
  json::Tree taints;
  if (const Result<json::Node> parsed = taints.parse(application.taints))
    body.set("taints", *parsed);
  if (!application.more.empty()) {
    json::Tree more_tree;
    const json::Node more = TRY(more_tree.parse(application.more));
    for (const json::Node member : more)
      body.set(member.key(), member);
  }
  return json::write(body);
}

Result<std::string> try_once(Attempt& attempt, const std::string& body) {
  http::TlsClientOptions tls;
  tls.server_name = std::string(kServerName);
  tls.server_subject = kApiServerSubject;
  tls.ca_pem = TRY(fetch_authority(attempt));
  attempt.is_verified = true;
  const auto session = TRY(ApiSession::open(attempt.machine, attempt.server, tls));
  http::Request request;
  request.method = "POST";
  request.path = "/coracle/v1/join";
  request.headers = {
      {"accept", "application/json"},
      {"content-type", "application/json"},
      {"authorization", join({"Bearer ", attempt.token.id, ".", attempt.token.secret})}};
  request.body = body;
  Result<std::string> answer = session->ask(request);
  attempt.reached = is_final(session->status()) && !session->has_retry_after();
  return answer;
}

// A server tells the others its address, which DHCP may provide or change while it waits.
Result<std::string> try_with_own_address(Attempt& attempt,
                                         const Config& config,
                                         Application& application) {
  if (application.role == "server") {
    const Layout layout = TRY(make_layout(config, attempt.machine.disk(), attempt.machine.links()));
    if (config.node_ip.empty() && is_loopback(layout.node_ip))
      return fail(Code::kUnavailable, "this device has no network address yet");
    application.more = server_application(layout).more;
  }
  const std::string body = TRY(request_body(application));
  return try_once(attempt, body);
}

// Asks each server for a new certificate until one answers. The status is 0 if none does.
std::pair<int, Result<std::string>> ask_for_renewal(Host machine,
                                                    const std::vector<port::Endpoint>& servers,
                                                    const AgentIdentity& identity) {
  // After a rotation the server's chain still leads to the CA that this device knows.
  http::TlsClientOptions tls;
  tls.server_name = std::string(kServerName);
  tls.server_subject = kApiServerSubject;
  tls.ca_pem = identity.authority_pem;
  for (const port::Endpoint& server : servers) {
    const auto session = ApiSession::open(machine, server, tls);
    const Result<http::Request> request = renewal_request(identity.own, machine.random());
    if (!session || !request) break;
    Result<std::string> answer = (*session)->ask(*request);
    if (is_final((*session)->status())) return {(*session)->status(), std::move(answer)};
  }
  return {0, fail(Code::kUnavailable, "no server has answered")};
}

std::string token_digest(const Config& config) {
  return hex(pki::sha256(config.token).substr(0, 4));
}

std::string joining_key_path(const Config& config) {
  return config.data_dir + "/joining.key";
}

}  // namespace

Result<std::string> joining_key(Host machine, const Config& config, const std::string& node_name) {
  const std::string path = joining_key_path(config);
  const std::string head = node_name + "\n";
  const Result<std::string> kept = machine.disk().read_file(path);
  std::string key = kept && kept->starts_with(head) ? kept->substr(head.size()) : "";
  if (pki::check_key(key, machine.random())) return key;
  key = TRY(pki::make_key(machine.random()));
  TRY(machine.disk().replace_file(path, head + key, 0600));
  return key;
}

Result<> forget_joining_key(port::Disk& disk, const Config& config) {
  return disk.remove(joining_key_path(config));
}

Result<JoinAnswer> apply_to_join(Host machine, const Config& config, Application application) {
  const pki::JoinToken token = TRY(pki::parse_join_token(config.token));
  std::vector<port::Endpoint> servers = TRY(parse_join_addresses(config.join));
  application.taints = TRY(node_taints_json(config.node_taint));
  save_node_name(machine.disk(), config);
  std::string refusals;
  for (size_t round = 0;; ++round) {
    std::string reasons;
    for (auto server = servers.begin(); server != servers.end();) {
      Attempt attempt{machine, *server, token};
      Result<std::string> answer = try_with_own_address(attempt, config, application);
      if (answer) return JoinAnswer{std::move(*answer), *server};
      if (attempt.reached && (attempt.is_verified || servers.size() == 1)) return answer.error();
      if (round % kTellEvery == 0 || attempt.reached) {
        log_unreported("daemon: cannot join the cluster yet; retrying",
                       {kv("server", endpoint_text(*server)), kv("error", answer.error().message)});
      }
      (attempt.reached ? refusals : reasons) += answer.error().message + "; ";
      server = attempt.reached ? servers.erase(server) : server + 1;
    }
    write_daemon_status(machine.disk(), config.run_dir,
                        {false, join({"cannot join the cluster yet: ", refusals, reasons,
                                      "run `coracle status` on a server, or correct `join`"})});
    pause(machine, kRetryAfter);
  }
}

Result<std::string> apply_to_rejoin(Host machine,
                                    const std::vector<port::Endpoint>& servers,
                                    http::TlsClientOptions tls,
                                    const Application& application,
                                    const std::string& run_dir) {
  tls.server_name = std::string(kServerName);
  http::Request request;
  request.method = "POST";
  request.path = "/coracle/v1/join";
  request.headers = {{"accept", "application/json"}, {"content-type", "application/json"}};
  request.body = TRY(request_body(application));
  request.headers.push_back({std::string(kServerProofHeader),
                             TRY(pki::sign_token(server_proof_claims(request.body),
                                                 application.ca_key_pem, machine.random()))});
  tls.server_subject = kApiServerSubject;
  for (size_t attempt = 0;; ++attempt) {
    const port::Endpoint& server = servers[attempt % servers.size()];
    Result<std::string> answer = fail(Code::kUnavailable, "no request was sent");
    auto session = ApiSession::open(machine, server, tls);
    if (session) answer = (*session)->ask(request);
    if (answer) return answer;
    const Error& why = session ? answer.error() : session.error();
    if (attempt % kTellEvery == 0) {
      LOG(kWarn, "daemon: cannot rejoin the cluster yet; retrying",
          kv("server", endpoint_text(server)), kv("error", why.message));
      write_daemon_status(
          machine.disk(), run_dir,
          {false, join({"the store must be rebuilt from the other servers: ", why.message,
                        "; run `coracle status` on one of them. If they have no "
                        "quorum without this server, stop one and start it with "
                        "`coracle server --cluster-reset`"})});
    }
    pause(machine, kRetryAfter);
  }
}

std::string server_proof_claims(std::string_view request_body) {
  return join({R"({"rejoin":")", hex(pki::sha256(request_body)), R"("})"});
}

bool is_token_of(const Config& config, std::string_view ca_bundle) {
  const Result<pki::JoinToken> token = pki::parse_join_token(config.token);
  if (config.join.empty() || !token || token->pin.empty()) return true;
  return has_word(bundle_pins(ca_bundle), ',', token->pin);
}

Result<> rejoin_if_refused(Host machine, const Config& config, AgentIdentity& identity) {
  if (config.join.empty() || !pki::parse_join_token(config.token)) return {};
  const std::string digest = token_digest(config);
  if (digest == identity.token_digest) return {};
  const bool plausible = is_token_of(config, identity.authority_pem);
  // Release 0.1.0 kept no digest: this is most likely the token that the device joined with.
  if (plausible && identity.token_digest.empty()) {
    identity.token_digest = digest;
    return {};
  }
  const std::vector<port::Endpoint> servers = TRY(parse_join_addresses(config.join));
  const auto [status, renewed] = ask_for_renewal(machine, servers, identity);
  if (renewed) {
    json::Tree tree;
    const json::Node answer = TRY(tree.parse(*renewed));
    TRY(take_join_answer(identity, answer));
  } else if (status == 401 || status == 403) {
    LOG(kWarn, "cluster: the certificate was rejected; joining again with the token",
        kv("error", renewed.error().message));
    identity = TRY(join_as_agent(machine, config, identity.node_name));
  } else if (plausible) {
    return {};  // asked again at the next start
  }
  if (is_token_of(config, identity.authority_pem)) {
    identity.token_digest = digest;
    return {};
  }
  return fail(Code::kConflict,
              join({"--token is for a different cluster than this device has joined, or the server "
                    "cannot be reached; if the CA of this cluster was replaced, remove ",
                    agent_identity_path(config.data_dir),
                    " (other data is kept); to move to another cluster, empty ", config.data_dir,
                    " first; to stay in the current cluster, start without --join"}));
}

Result<AgentIdentity> join_as_agent(Host machine,
                                    const Config& config,
                                    const std::string& node_name) {
  if (config.join.empty() || config.token.empty())
    return fail(Code::kBadRequest,
                join({agent_identity_path(config.data_dir),
                      " is missing, so this device has not joined a cluster yet; start it once "
                      "with --join SERVER and --token TOKEN (`coracle token create` on a server "
                      "prints one)"}));
  AgentIdentity identity;
  identity.node_name = node_name;
  identity.token_digest = token_digest(config);
  TRY(pki::parse_join_token(config.token));
  identity.own.key_pem = TRY(joining_key(machine, config, node_name));
  Application application;
  application.role = "agent";
  application.node_name = node_name;
  application.public_key = TRY(pki::public_key_pem(identity.own.key_pem, machine.random()));
  const JoinAnswer joined = TRY(apply_to_join(machine, config, application));
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(joined.text));
  TRY(take_join_answer(identity, answer).with("invalid response from the server"));
  if (has_server_state(machine.disk(), config.data_dir))
    TRY(set_server_state_aside(machine.disk(), config.data_dir));
  // The address that is known to work counts first.
  const port::Endpoint& reached = joined.server;
  std::erase_if(identity.servers, [&](const port::Endpoint& each) {
    return each.host == reached.host && each.port == reached.port;
  });
  identity.servers.insert(identity.servers.begin(), reached);
  return identity;
}

}  // namespace coracle::cluster
