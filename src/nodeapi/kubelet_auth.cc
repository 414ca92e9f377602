// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/kubelet_auth.h"

#include <utility>

#include "api/certificate_signers.h"
#include "api/credential_records.h"
#include "api/monitoring/review_kinds.h"
#include "base/bytes.h"
#include "base/separated.h"
#include "pki/digest.h"
#include "streams/agent_sessions.h"

namespace coracle::nodeapi {

namespace {

constexpr Duration kTokenCacheLife = minutes(2);
constexpr Duration kAccessCacheLife = minutes(5);
constexpr size_t kCachedReviewsMax = 128;  // then the cache is emptied
// Each is sent to a server. Those of Coracle have about 1 KiB, those of OIDC providers up to 16.
constexpr size_t kTokenBytesMax = 32 * 1024;

bool is_below(std::string_view path, std::string_view root) {
  return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
}

std::string_view bearer_token(const http::Request& request) {
  constexpr std::string_view kScheme = "bearer ";
  const std::string_view header = request.header("authorization");
  if (lower_case(header.substr(0, kScheme.size())) != kScheme) return {};
  return trim(header.substr(kScheme.size()));
}

// A WebSocket begins with GET, but the right to read nodes/proxy must not run commands.
std::string_view api_verb(const http::Request& request) {
  if (request.method == "POST" || streams::AgentSessions::takes(request.path)) return "create";
  if (request.method == "PUT") return "update";
  if (request.method == "PATCH") return "patch";
  return request.method == "DELETE" ? "delete" : "get";
}

Error forbidden(const http::Request& request, std::string_view user) {
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(user);
  const std::string tried = separated(subresources_of(request.path), " ");
  return fail(Code::kForbidden,
              join({"Forbidden (user=", parsed ? (*parsed)["username"].string() : "", ", verb=",
                    api_verb(request), ", resource=nodes, subresource(s)=[", tried, "])"}));
}

}  // namespace

// kubernetes pkg/kubelet/server/auth.go
std::vector<std::string_view> subresources_of(std::string_view path) {
  if (is_below(path, "/stats")) return {"stats"};
  if (is_below(path, "/metrics")) return {"metrics"};
  if (is_below(path, "/logs")) return {"log"};
  if (is_below(path, "/checkpoint")) return {"checkpoint"};
  if (is_below(path, "/statusz")) return {"statusz"};
  if (is_below(path, "/flagz")) return {"configz"};
  if (is_below(path, "/pods") || is_below(path, "/runningpods")) return {"pods", "proxy"};
  if (is_below(path, "/healthz")) return {"healthz", "proxy"};
  if (is_below(path, "/configz")) return {"configz", "proxy"};
  return {"proxy"};
}

KubeletAuth::KubeletAuth(api::Client& client,
                         port::Clock& clock,
                         budget::Pool& reviews,
                         AuthOptions options,
                         DecisionCallback on_decision)
    : client_(client),
      clock_(clock),
      reviews_(reviews),
      options_(std::move(options)),
      on_decision_(std::move(on_decision)) {}

void KubeletAuth::check(http::Request&& request, http::Response& response) {
  Check check{std::move(request), &response};
  std::string().swap(check.request.body);  // no path reads one
  const http::PeerIdentity& peer = check.request.peer;
  check.owner = owner_of(peer).value_or(budget::address_owner(check.request.peer_address));
  if (!peer.verified || peer.common_name.empty()) return advance(std::move(check));
  if (peer.common_name == api::kServersAsClient &&
      options_.certificates != ClientCertificates::kAllReviewed)
    return decide(check, {});
  Result<std::string> user = certificate_user(peer);
  if (!user && bearer_token(check.request).empty()) return decide(check, user.error());
  if (user) check.user = std::move(*user);
  advance(std::move(check));
}

// An agent cannot know whether another node's certificate was revoked, so that gets no reserve.
std::optional<budget::Owner> KubeletAuth::owner_of(const http::PeerIdentity& peer) const {
  if (!peer.verified || peer.common_name.empty()) return std::nullopt;
  if (peer.common_name == api::kServersAsClient) return budget::reserved_owner(peer.common_name);
  if (api::certified_node(peer.common_name).empty() && !certificate_user(peer)) return std::nullopt;
  return budget::user_owner(peer.common_name);
}

void KubeletAuth::set_user(Check& check, std::string user) {
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(user);
  check.owner = budget::user_owner(parsed ? (*parsed)["username"].string() : "");
  check.user = std::move(user);
}

void KubeletAuth::forget(http::Response& response) {
  for (auto& [token, check] : waiting_) {
    if (check.response == &response) check.response = nullptr;
  }
}

Result<std::string> KubeletAuth::certificate_user(const http::PeerIdentity& peer) const {
  if (options_.certificates == ClientCertificates::kServersOnly)
    return fail(Code::kUnauthorized,
                "an agent does not accept users' client certificates; use a bearer token or the "
                "API server's node proxy");
  if (options_.certificates == ClientCertificates::kUnlessRevoked) {
    TRY(api::check_node_certificate(client_.state(), peer.common_name, peer.organizations));
    const api::UserRecord record = TRY(api::find_user_record(client_.state(), peer.common_name));
    if (!record.accepts(peer.serial, clock_.trusted()))
      return fail(Code::kUnauthorized, "the client certificate was revoked or has expired");
  }
  json::Tree tree;
  const json::Node user = tree.make_object();
  user.set("username", std::string_view(peer.common_name));
  for (const std::string& group : peer.organizations)
    user.array("groups").append(std::string_view(group));
  user.array("groups").append("system:authenticated");
  return json::write(user);
}

// An error: nothing is left to ask, and the request is refused.
Result<api::Call> KubeletAuth::next_review(const Check& check) const {
  api::Call call;
  call.key.kind = check.user.empty() ? &api::kTokenReviewKind : &api::kSubjectAccessReviewKind;
  json::Tree tree;
  const json::Node review = tree.make_object();
  review.set("kind", call.key.kind->name);
  review.set("apiVersion", std::string_view(api::group_version(*call.key.kind)));
  if (check.user.empty()) {
    const std::string_view token = bearer_token(check.request);
    if (token.empty()) return fail(Code::kUnauthorized, "Unauthorized");
    if (token.size() > kTokenBytesMax)
      return fail(Code::kUnauthorized, "Unauthorized: the limit of a bearer token is 32768 bytes");
    review.object("spec").set("token", token);
  } else {
    const std::vector<std::string_view> subresources = subresources_of(check.request.path);
    if (check.denied >= subresources.size()) return forbidden(check.request, check.user);
    json::Tree user_tree;
    const json::Node user = TRY(user_tree.parse(check.user));
    const json::Node spec = review.object("spec");
    spec.set("user", user["username"]);
    for (const std::string_view name : {"uid", "groups", "extra"})
      spec.set(name, user[name]);
    const json::Node attributes = spec.object("resourceAttributes");
    attributes.set("verb", api_verb(check.request));
    attributes.set("version", "v1");
    attributes.set("resource", "nodes");
    attributes.set("subresource", subresources[check.denied]);
    attributes.set("name", std::string_view(options_.node_name));
  }
  call.body = json::write(review);
  return call;
}

void KubeletAuth::advance(Check check) {
  Result<api::Call> review = next_review(check);
  if (!review) return decide(check, review.error());
  check.cache_key = pki::sha256(review->body);
  const auto cached = cache_.find(check.cache_key);
  if (cached != cache_.end() && clock_.now() < cached->second.until) {
    if (!check.user.empty()) return decide(check, {});
    set_user(check, cached->second.user);
    return advance(std::move(check));
  }
  check.place = std::make_unique<budget::Reservation>();
  if (const Result<> taken = check.place->take(reviews_, check.owner, 1); !taken)
    return decide(check, taken);
  if (check.response != nullptr) check.response->hold(2 * review->body.size());
  waiting_.emplace(++last_token_, std::move(check));
  calls_ += client_.submit(std::move(*review),
                           [this, token = last_token_](Result<api::ObjectRef> answer) {
                             on_answer(token, std::move(answer));
                           });
}

void KubeletAuth::remember(const Check& check, Duration life) {
  std::erase_if(cache_, [&](const auto& entry) { return entry.second.until <= clock_.now(); });
  if (cache_.size() >= kCachedReviewsMax) cache_.clear();
  cache_[check.cache_key] = {check.user, clock_.now() + life};
}

void KubeletAuth::decide(const Check& check, const Result<>& decision) {
  if (check.response == nullptr) return;
  check.response->hold(0);
  on_decision_(check.request, *check.response,
               decision ? check.response->vouch(check.owner) : decision);
}

void KubeletAuth::on_answer(uint64_t token, Result<api::ObjectRef> answer) {
  Check check = std::move(waiting_.extract(token).mapped());
  if (!answer || !*answer)
    return decide(check, fail(Code::kUnavailable,
                              join({"cannot ask an API server about this client: ",
                                    answer ? "the answer is empty" : answer.error().message})));
  json::Tree tree;
  const json::Node status = (*answer)->parse(tree)["status"];
  if (check.user.empty()) {
    if (!status["authenticated"].boolean() || !status["user"].is_object())
      return decide(check, fail(Code::kUnauthorized, "Unauthorized"));
    set_user(check, json::write(status["user"]));
    remember(check, kTokenCacheLife);
  } else if (status["allowed"].boolean()) {
    remember(check, kAccessCacheLife);
    return decide(check, {});
  } else {
    ++check.denied;
  }
  advance(std::move(check));
}

}  // namespace coracle::nodeapi
