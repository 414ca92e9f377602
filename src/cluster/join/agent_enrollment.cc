// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/agent_enrollment.h"

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/certificate_renewal.h"
#include "cluster/join_addresses.h"
#include "cluster/member_file.h"
#include "cluster/startup/former_server.h"
#include "cluster/startup/node_name.h"
#include "config/layout.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

// The address that is known to work counts first.
void put_first(std::vector<port::Endpoint>& servers, const port::Endpoint& reached) {
  std::erase_if(servers, [&](const port::Endpoint& each) {
    return each.host == reached.host && each.port == reached.port;
  });
  servers.insert(servers.begin(), reached);
}

std::string token_digest(const Config& config) {
  return hex(pki::sha256(config.token).substr(0, 4));
}

}  // namespace

Result<bool> AgentEnrollment::load() {
  const std::string path = agent_identity_path(config_.data_dir);
  Result<AgentIdentity> known = read_agent_identity(host_.disk(), path);
  if (!known && known.error().code != Code::kNotFound) return known.error();
  identity_.node_name = TRY(find_node_name(config_, host_.disk()));
  if (!known) return false;
  if (known->node_name != identity_.node_name && !config_.node_name.empty())
    return fail(Code::kBadRequest, join({"this device has joined as \"", known->node_name,
                                         "\"; to join as \"", identity_.node_name, "\", remove ",
                                         path, " and start with --join and --token"}));
  identity_ = std::move(*known);
  saved_ca_bundle_ = identity_.authority_pem;
  return true;
}

void AgentEnrollment::check_certificate(Callback<Result<bool>> is_accepted) {
  if (config_.join.empty() || !pki::parse_join_token(config_.token))
    return is_accepted.complete(true);
  // The first release kept no digest: this is most likely the token that the device joined with.
  if (identity_.token_digest.empty() && is_token_of(config_, identity_.authority_pem))
    identity_.token_digest = token_digest(config_);
  if (identity_.token_digest == token_digest(config_)) return is_accepted.complete(true);
  Result<std::vector<port::Endpoint>> servers = parse_join_addresses(config_.join);
  if (!servers) return is_accepted.complete(servers.error());
  servers_ = std::move(*servers);
  is_accepted_ = std::move(is_accepted);
  request_renewal(0);
}

// After a rotation the server's chain still leads to the CA that this device knows.
void AgentEnrollment::request_renewal(size_t server) {
  const Result<http::Request> request = renewal_request(identity_.own, host_.random());
  if (server == servers_.size() || !request)
    return is_accepted_.complete(
        on_renewal({.body = fail(Code::kUnavailable, "no server has answered")}));
  const auto on_response = [this, server](const ApiResponse& response) {
    if (!response.is_final()) return request_renewal(server + 1);
    Result<bool> is_accepted = on_renewal(response);
    if (response.body) put_first(identity_.servers, servers_[server]);
    is_accepted_.complete(std::move(is_accepted));
  };
  call_.send_to(servers_[server], api_server_tls(identity_.authority_pem), *request, on_response);
}

Result<bool> AgentEnrollment::on_renewal(const ApiResponse& response) {
  if (response.status == 401 || response.status == 403) {
    LOG(kWarn, "cluster: the certificate was rejected; joining again with the token",
        kv("error", response.body.error().message));
    return false;
  }
  if (response.body) {
    json::Tree tree;
    const json::Node answer = TRY(tree.parse(*response.body));
    TRY(take_join_answer(identity_, answer));
    identity_.token_digest = token_digest(config_);  // Otherwise the next start asks again.
  }
  if (is_token_of(config_, identity_.authority_pem)) return true;
  return fail(Code::kConflict,
              join({"--token is for a different cluster than this device has joined, or the server "
                    "cannot be reached; if the CA of this cluster was replaced, remove ",
                    agent_identity_path(config_.data_dir),
                    " (other data is kept); to move to another cluster, empty ", config_.data_dir,
                    " first; to stay in the current cluster, start without --join"}));
}

Result<> AgentEnrollment::join_cluster(Callback<Result<>> done) {
  // Invalid options are refused before a token is used up.
  if (saved_ca_bundle_.empty()) TRY(make_layout(config_, host_.disk(), host_.links()));
  if (config_.join.empty() || config_.token.empty())
    return fail(
        Code::kBadRequest,
        join({"this device has not joined a cluster yet; start it once with --join SERVER "
              "and --token TOKEN (`coracle token create` on a server prints one), which creates ",
              agent_identity_path(config_.data_dir)}));
  TRY(pki::parse_join_token(config_.token));
  Application application;
  application.role = "agent";
  application.node_name = identity_.node_name;
  identity_ = {};
  identity_.node_name = application.node_name;
  identity_.token_digest = token_digest(config_);
  identity_.own.key_pem = TRY(joining_key(host_, config_, identity_.node_name));
  application.public_key = TRY(pki::public_key_pem(identity_.own.key_pem, host_.random()));
  return join_.start(std::move(application),
                     [this, joined = std::move(done)](const Result<JoinAnswer>& answer) mutable {
                       joined.complete(on_joined(answer));
                     });
}

Result<> AgentEnrollment::on_joined(const Result<JoinAnswer>& answer) {
  if (!answer) return answer.error();
  json::Tree tree;
  const json::Node root = TRY(tree.parse(answer->text));
  TRY(take_join_answer(identity_, root).with("invalid response from the server"));
  if (has_server_state(host_.disk(), config_.data_dir)) {
    // A restored cluster has another ID, and this device may have newer data than it.
    const std::optional<MemberFile> former = read_member_file(host_.disk(), config_.data_dir);
    TRY(set_server_state_aside(
        host_.disk(), config_.data_dir,
        former && std::to_string(former->cluster) == root["cluster"].string()));
  }
  put_first(identity_.servers, answer->server);
  LOG(kInfo, "daemon: joined", kv("node", identity_.node_name), kv("server", config_.join));
  return {};
}

// An agent that has joined runs on a full or read-only disk, to make room or to report it.
Result<> AgentEnrollment::record_start() {
  const bool is_first_start = saved_ca_bundle_.empty();
  ++identity_.starts;
  Result<> saved =
      host_.disk()
          .replace_file(agent_identity_path(config_.data_dir), agent_identity_text(identity_), 0600)
          .with("cannot save the keys and certificates");
  if (saved) {
    saved_ca_bundle_ = identity_.authority_pem;
    saved = forget_joining_key(host_.disk(), config_);
  }
  if (saved || is_first_start) return saved;
  LOG(kWarn, "daemon: cannot record this start", kv("error", saved.error().message));
  return {};
}

}  // namespace coracle::cluster
