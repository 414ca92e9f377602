// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/token_join.h"

#include "base/bytes.h"
#include "base/log_problems.h"
#include "cluster/join/server_join.h"
#include "cluster/join_addresses.h"
#include "cluster/startup/daemon_status.h"
#include "cluster/startup/node_name.h"
#include "config/ip6_defaults.h"
#include "config/node_taints.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

Result<std::string> authenticate_ca(std::string_view text,
                                    const pki::JoinToken& token,
                                    const port::Endpoint& server) {
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(text));
  std::string authority(answer["authority"].string());
  const std::string at = endpoint_text(server);
  if (!token.pin.empty()) {
    if (TRY(pki::authority_pin(authority)) == token.pin) return authority;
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
  if (!pki::equal_in_constant_time(code, pki::authority_code(authority, token.secret)))
    return fail(Code::kUnauthorized, join({"the server at ", at,
                                           " cannot prove that it knows the token; check --join "
                                           "and --token"}));
  return authority;
}

}  // namespace

Result<> TokenJoin::start(Application application, Callback<Result<JoinAnswer>> done) {
  token_ = TRY(pki::parse_join_token(config_.token));
  servers_ = TRY(parse_join_addresses(config_.join));
  application_ = std::move(application);
  application_.taints = TRY(node_taints_json(config_.node_taint));
  application_.hardware = config_.hardware_digest;
  application_.fallback_name = config_.fallback_node_name;
  save_node_name(host_.disk(), config_);
  done_ = std::move(done);
  try_next_server();
  return {};
}

// A server sends the others its address, which DHCP may provide or change while it waits.
// An agent's certificate names the address that its request comes from.
Result<> TokenJoin::update_own_address() {
  Config config6 = config_;
  config6.given.clear();  // The cluster's ranges will replace them.
  use_ip6_defaults(config6);
  const Result<Layout> layout6 = make_layout(config6, host_.disk(), host_.links());
  const bool has_ip6 = layout6 && !is_loopback(layout6->node_ip);
  if (has_ip6) host_.network().prefer_source(layout6->node_ip.text());
  if (application_.role != "server") return {};
  const Layout layout = TRY(make_layout(config_, host_.disk(), host_.links()));
  if (config_.node_ip.empty() && is_loopback(layout.node_ip) && !has_ip6)
    return fail(Code::kUnavailable, "this device has no network address yet");
  application_.more = server_application(layout, has_ip6 ? &*layout6 : nullptr).more;
  return {};
}

void TokenJoin::request_ca() {
  if (const Result<> updated = update_own_address(); !updated) return retry_later(updated.error());
  http::Request request;
  request.method = "GET";
  request.path = "/coracle/v1/authority";
  request.query = "token=" + token_.id;
  request.headers = {{"accept", "application/json"}};
  call_.send_to(servers_[current_], unverified_api_server_tls(), request,
                [this](const ApiResponse& response) { on_ca(response); });
}

void TokenJoin::on_ca(const ApiResponse& response) {
  if (!response.is_final()) return retry_later(response.body.error());
  if (response.status == 401 || response.status == 404)  // A server gives its CA to anyone.
    return drop_server(
        fail(Code::kUnauthorized,
             join({endpoint_text(servers_[current_]), " is not the API of a Coracle server (",
                   response.body.error().message, "); check --join, whose port is usually 6443"})));
  Result<std::string> ca =
      response.body ? authenticate_ca(*response.body, token_, servers_[current_]) : response.body;
  if (!ca) return drop_server(ca.error());
  request_admission(std::move(*ca));
}

void TokenJoin::request_admission(std::string ca) {
  Result<http::Request> request = join_request(application_);
  if (!request) return done_.complete(request.error());
  request->headers.push_back({"authorization", join({"Bearer ", token_.id, ".", token_.secret})});
  const auto on_response = [this](const ApiResponse& response) {
    if (response.body) return done_.complete(JoinAnswer{*response.body, servers_[current_]});
    if (response.is_final() && !response.has_retry_after)
      return done_.complete(response.body.error());
    retry_later(response.body.error());
  };
  call_.send_to(servers_[current_], api_server_tls(std::move(ca)), *request, on_response);
}

void TokenJoin::retry_later(const Error& error) {
  if (round_ % kJoinAttemptsPerWarning == 0) log_failure(error);
  failures_ += error.message + "; ";
  ++current_;
  try_next_server();
}

void TokenJoin::drop_server(const Error& error) {
  if (servers_.size() == 1) return done_.complete(error);
  log_failure(error);
  refusals_ += error.message + "; ";
  servers_.erase(servers_.begin() + static_cast<ptrdiff_t>(current_));
  try_next_server();
}

void TokenJoin::log_failure(const Error& error) const {
  log_unreported("daemon: cannot join the cluster yet; retrying",
                 {kv("server", endpoint_text(servers_[current_])), kv("error", error.message)});
}

void TokenJoin::try_next_server() {
  if (current_ < servers_.size()) return call_.wait({}, [this] { request_ca(); });
  write_daemon_status(host_.disk(), config_.run_dir,
                      {false, join({"cannot join the cluster yet: ", refusals_, failures_,
                                    "run `coracle status` on a server, or correct `join`"})});
  failures_.clear();
  current_ = 0;
  ++round_;
  call_.wait(kJoinRetryAfter, [this] { try_next_server(); });
}

}  // namespace coracle::cluster
