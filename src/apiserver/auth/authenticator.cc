// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/authenticator.h"

#include <algorithm>

#include "api/credential_records.h"
#include "apiserver/pipeline.h"
#include "base/bytes.h"
#include "budget/refusals.h"
#include "http/syntax.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kAuthenticated = "system:authenticated";
constexpr std::string_view kUnauthenticated = "system:unauthenticated";
constexpr size_t kAcceptedMax = 256;

std::string_view bearer_of(std::string_view header) {
  constexpr std::string_view kBearer = "bearer ";
  if (header.size() <= kBearer.size()) return {};
  for (size_t at = 0; at < kBearer.size(); ++at) {
    const char c = header[at];
    const char low = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    if (low != kBearer[at]) return {};
  }
  return trim(header.substr(kBearer.size()));
}

class KeyWait final : public Pending, public api::IdTokens::KeyWaiter {
 public:
  KeyWait(Pipeline& pipeline, Exchange& exchange) : pipeline_(pipeline), exchange_(exchange) {}

 private:
  void on_key_wait_over() override {
    const std::unique_ptr<Pending> self = std::move(exchange_.pending);
    pipeline_.restart(exchange_);
  }

  Pipeline& pipeline_;
  Exchange& exchange_;
};

}  // namespace

bool is_public_path(std::string_view path) {
  return http::is_at_or_below(path, "/livez") || http::is_at_or_below(path, "/readyz") ||
         http::is_at_or_below(path, "/healthz") || path == "/version" || path == "/version/";
}

Result<> Authenticator::check_certificate(const http::PeerIdentity& peer) {
  if (accepted_at_ != state_.version() || accepted_.size() >= kAcceptedMax) accepted_.clear();
  accepted_at_ = state_.version();
  std::string key = join({peer.serial, " ", peer.common_name});
  if (accepted_.contains(key)) return {};
  TRY(api::check_node_certificate(state_, peer.common_name, peer.organizations));
  const api::UserRecord user = TRY(api::find_user_record(state_, peer.common_name));
  if (!user.accepts(peer.serial, clock_.trusted()))
    return fail(Code::kUnauthorized, "the client certificate was revoked or has expired");
  if (user.certificates.empty()) accepted_.insert(std::move(key));  // the others expire
  return {};
}

bool Authenticator::is_still_valid(const http::Request& request) {
  const http::PeerIdentity& peer = request.peer;
  if (peer.verified && !peer.common_name.empty()) return check_certificate(peer).has_value();
  const std::string_view token = bearer_of(request.header("authorization"));
  // As upstream, a stream outlasts its ID token, which may be good for only minutes.
  if (is_id_token(token))
    return id_tokens_->verify(token, api::IdTokens::Lifetime::kIgnore).has_value();
  return token.empty() || tokens_.verify(token, {}).has_value();
}

Result<> Authenticator::authenticate(Request& request) {
  request.user = TRY(user_of(request.http));
  return {};
}

Result<User> Authenticator::user_of(const http::Request& request) {
  User user;
  const http::PeerIdentity& peer = request.peer;
  if (peer.verified && !peer.common_name.empty()) {
    TRY(check_certificate(peer));
    user.name = peer.common_name;
    user.certificate = peer.fingerprint;
    user.groups = peer.organizations;
    user.groups.emplace_back(kAuthenticated);
    return user;
  }
  const std::string_view credentials = request.header("authorization");
  if (!credentials.empty()) return bearer_of_token(bearer_of(credentials), request.peer_address);
  if (!is_public_path(request.path)) return fail(Code::kUnauthorized, "Unauthorized");
  user.name = "system:anonymous";
  user.groups = {std::string(kUnauthenticated)};
  return user;
}

Result<User> Authenticator::bearer_of_token(std::string_view token, std::string_view address) {
  // What is not a JWT has no signature to check, and so needs no limit.
  if (std::ranges::count(token, '.') != 2) return fail(Code::kUnauthorized, "Unauthorized");
  if (!forged_tokens_.allows(address, clock_.now()) && !has_checked_signature(token)) {
    budget::count_refusal("invalid_tokens", budget::Tier::kUnauthenticated, address);
    return fail(Code::kTooManyRequests,
                "this address has reached the limit of 5 invalid tokens a second");
  }
  Result<Tokens::Bearer> bearer = verify_token(token, {});
  if (bearer) return std::move(bearer->user);
  if (!has_checked_signature(token)) forged_tokens_.spend(address, clock_.now());
  return std::move(bearer).error();
}

std::string_view Authenticator::token_of(const http::Request& request) {
  return bearer_of(request.header("authorization"));
}

bool Authenticator::is_id_token(std::string_view token) const {
  return id_tokens_ != nullptr && id_tokens_->knows_issuer(token);
}

bool Authenticator::has_checked_signature(std::string_view token) const {
  return tokens_.has_checked_signature(token) ||
         (id_tokens_ != nullptr && id_tokens_->has_checked_signature(token));
}

// As upstream, an ID token is good for this server's audience and no other.
Result<Tokens::Bearer> Authenticator::verify_token(std::string_view token,
                                                   const std::vector<std::string>& audiences) {
  if (!is_id_token(token)) return tokens_.verify(token, audiences);
  if (!audiences.empty() && std::ranges::count(audiences, kIssuer) == 0)
    return fail(Code::kUnauthorized, "Unauthorized");
  api::OidcUser user =
      TRY(id_tokens_->verify(token, api::IdTokens::Lifetime::kCheck).with("invalid ID token"));
  Tokens::Bearer bearer{
      {std::move(user.name), std::move(user.uid), std::move(user.groups), std::move(user.extra)},
      {std::string(kIssuer)}};
  if (!bearer.user.in(kAuthenticated)) bearer.user.groups.emplace_back(kAuthenticated);
  return bearer;
}

bool Authenticator::await_keys(std::string_view token, Pipeline& pipeline, Exchange& exchange) {
  if (!is_id_token(token)) return false;
  auto wait = std::make_unique<KeyWait>(pipeline, exchange);
  if (!id_tokens_->await_keys(token, *wait)) return false;
  exchange.pending = std::move(wait);
  return true;
}

std::string Authenticator::extra_key(std::string_view encoded) {
  const auto pairs = http::parse_query(encoded);
  const bool plain = pairs.size() != 1 || encoded.find_first_of("+&=") != std::string_view::npos;
  return plain ? std::string(encoded) : pairs.front().first;
}

bool Authenticator::wants_impersonation(const Request& request) {
  for (const http::Header& header : request.http.headers) {
    if (header.name.starts_with("impersonate-")) return true;
  }
  return false;
}

// apiserver pkg/endpoints/filters/impersonation.go
Result<> Authenticator::impersonate(Request& request) {
  User user;
  for (const http::Header& header : request.http.headers) {
    if (header.name == "impersonate-user") user.name = header.value;
    if (header.name == "impersonate-group") user.groups.push_back(header.value);
    if (header.name == "impersonate-uid") user.uid = header.value;
    constexpr std::string_view kExtra = "impersonate-extra-";
    if (header.name.starts_with(kExtra)) {
      user.extra.emplace_back(extra_key(header.name.substr(kExtra.size())), header.value);
    }
  }
  if (user.name.empty()) {
    return fail(Code::kBadRequest,
                "requested impersonation of groups, uid or extra without impersonating a user");
  }
  std::vector<std::string_view> parts;
  if (std::ranges::count(user.name, ':') == 3) parts = split(user.name, ':');
  if (parts.size() == 4 && parts[0] == "system" && parts[1] == "serviceaccount" &&
      user.groups.empty()) {
    user.groups = {"system:serviceaccounts", join({"system:serviceaccounts:", parts[2]})};
  }
  const std::string_view implied =
      user.name == "system:anonymous" ? kUnauthenticated : kAuthenticated;
  if (!user.in(implied) && !user.in(kUnauthenticated)) user.groups.emplace_back(implied);
  request.user = std::move(user);
  return {};
}

}  // namespace coracle::apiserver
