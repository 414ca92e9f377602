// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/tokens.h"

#include <algorithm>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "json/writer.h"
#include "pki/digest.h"
#include "pki/token.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kCheckedMax = 4096;  // about 130 bytes each
constexpr int64_t kExtendedSeconds = int64_t{365} * 86'400;
constexpr int64_t kLeewaySeconds = 60;  // for nbf, as upstream
constexpr std::string_view kRevocations = "coracle.io/node-revocations";
constexpr std::string_view kPrivate = "kubernetes.io";

Error unauthorized() {
  return fail(Code::kUnauthorized, "Unauthorized");
}

void write_reference(json::Writer& out,
                     std::string_view key,
                     std::string_view name,
                     std::string_view uid) {
  out.key(key);
  out.begin_object();
  out.member("name", name);
  if (!uid.empty()) out.member("uid", uid);
  out.end_object();
}

std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

// registry/core/serviceaccount/storage/token.go: clients that read their token once keep working.
bool is_extended(const TokenTerms& terms) {
  const auto is_own = [](const std::string& audience) { return audience == kIssuer; };
  return terms.bound.kind == "Pod" && terms.seconds == kTokenSecondsProjected &&
         std::ranges::all_of(terms.audiences, is_own);
}

void write_private_claims(json::Writer& out, const TokenTerms& terms, int64_t now) {
  out.key(kPrivate);
  out.begin_object();
  out.member("namespace", std::string_view(terms.ns));
  if (!terms.node.name.empty()) write_reference(out, "node", terms.node.name, terms.node.uid);
  if (!terms.bound.kind.empty() && terms.bound.kind != "Node") {
    write_reference(out, lower(terms.bound.kind), terms.bound.name, terms.bound.uid);
  } else if (terms.bound.kind == "Node") {
    write_reference(out, "node", terms.bound.name, terms.bound.uid);
  }
  write_reference(out, "serviceaccount", terms.account, terms.account_uid);
  if (is_extended(terms)) out.member("warnafter", now + terms.seconds);
  out.end_object();
}

bool same(const api::ObjectRef& object, json::Node reference) {
  return object && object->uid() == reference["uid"].string() && !object->deleting();
}

std::vector<std::string> shared_audiences(json::Node have, const std::vector<std::string>& wanted) {
  std::vector<std::string> shared;
  const auto consider = [&](std::string_view audience) {
    if (std::ranges::find(wanted, audience) != wanted.end()) {
      shared.emplace_back(audience);
    }
  };
  if (have.is_string()) consider(have.string());
  for (const json::Node audience : have)
    consider(audience.string());
  return shared;
}

User user_of(json::Node claims) {
  const json::Node own = claims[kPrivate];
  const std::string ns(own["namespace"].string());
  User user;
  user.name = join({"system:serviceaccount:", ns, ":", own["serviceaccount"]["name"].string()});
  user.uid = std::string(own["serviceaccount"]["uid"].string());
  user.groups = {"system:serviceaccounts", "system:serviceaccounts:" + ns, "system:authenticated"};
  const auto add = [&](const char* key, std::string_view value) {
    if (!value.empty()) user.extra.emplace_back(key, std::string(value));
  };
  if (const std::string_view id = claims["jti"].string(); !id.empty()) {
    add("authentication.kubernetes.io/credential-id", join({"JTI=", id}));
  }
  add("authentication.kubernetes.io/node-name", own["node"]["name"].string());
  add("authentication.kubernetes.io/node-uid", own["node"]["uid"].string());
  add("authentication.kubernetes.io/pod-name", own["pod"]["name"].string());
  add("authentication.kubernetes.io/pod-uid", own["pod"]["uid"].string());
  return user;
}

}  // namespace

std::string make_uuid(port::Random& random) {
  char bytes[16];
  random.fill(bytes, sizeof bytes);
  bytes[6] = static_cast<char>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<char>((bytes[8] & 0x3f) | 0x80);
  std::string text = hex({bytes, sizeof bytes});
  for (const size_t at : {8u, 13u, 18u, 23u})
    text.insert(at, 1, '-');
  return text;
}

Tokens::Tokens(port::Clock& clock,
               port::Random& random,
               const api::State& state,
               std::string key_pem)
    : clock_(clock),
      random_(random),
      state_(state),
      key_pem_(std::move(key_pem)) {}

Result<Token> Tokens::mint(const TokenTerms& terms) {
  const int64_t now = clock_.trusted().seconds();
  std::string claims;
  json::Writer out(claims);
  out.begin_object();
  out.key("aud");
  out.begin_array();
  for (const std::string& audience : terms.audiences)
    out.value(std::string_view(audience));
  if (terms.audiences.empty()) out.value(kIssuer);
  out.end_array();
  const BoundObject& node = terms.bound.kind == "Node" ? terms.bound : terms.node;
  if (!node.name.empty()) {
    const int64_t revocations = TRY(api::find_node_record(state_, node.name)).revocations;
    if (revocations > 0) out.member(kRevocations, revocations);
  }
  out.member("exp", now + (is_extended(terms) ? kExtendedSeconds : terms.seconds));
  out.member("iat", now);
  out.member("iss", kIssuer);
  out.member("jti", std::string_view(make_uuid(random_)));
  write_private_claims(out, terms, now);
  out.member("nbf", now);
  out.member("sub",
             std::string_view(join({"system:serviceaccount:", terms.ns, ":", terms.account})));
  out.end_object();
  if (terms.bound.kind.empty()) clock_.note_expiry(unix_time(now + terms.seconds));
  return Token{TRY(pki::sign_token(claims, key_pem_, random_)), unix_time(now + terms.seconds)};
}

void Tokens::use_keys(std::string key_pem) {
  if (key_pem != key_pem_) checked_.clear();
  key_pem_ = std::move(key_pem);
}

bool Tokens::has_checked_signature(std::string_view token) const {
  return checked_.contains(pki::sha256(token));
}

Result<std::string> Tokens::claims_of(std::string_view token) {
  std::string digest = pki::sha256(token);
  const auto next = checked_.lower_bound(digest);
  if (next != checked_.end() && *next == digest)
    return from_base64url(split(token, '.')[1]).value_or("");
  std::string claims = TRY(pki::verify_token(token, key_pem_));
  // Digests are uniform, so dropping a neighbour is random eviction.
  if (checked_.size() >= kCheckedMax)
    checked_.erase(next == checked_.end() ? checked_.begin() : next);
  checked_.insert(std::move(digest));
  ASSERT(checked_.size() <= kCheckedMax);
  return claims;
}

// The device that a node was revoked for holds the tokens of its Pods, also after a replacement has
// joined. A count is compared instead of times, since clocks differ.
bool Tokens::is_of_revoked_node(json::Node claims) const {
  const std::string_view node = claims[kPrivate]["node"]["name"].string();
  if (node.empty()) return false;
  const Result<api::NodeRecord> record = api::find_node_record(state_, node);
  return !record || record->is_revoked() || claims[kRevocations].integer() < record->revocations;
}

bool Tokens::still_exists(json::Node own) const {
  const std::string_view ns = own["namespace"].string();
  const json::Node account = own["serviceaccount"];
  if (!same(state_.get(api::kServiceAccount, ns, account["name"].string()), account)) return false;
  if (const json::Node pod = own["pod"]; pod) {
    // A terminating Pod still works with its token until it is gone (upstream: 60 s past its
    // deletion).
    const api::ObjectRef stored = state_.get(api::kPod, ns, pod["name"].string());
    return stored && stored->uid() == pod["uid"].string();
  }
  if (const json::Node secret = own["secret"]; secret) {
    return same(state_.get(api::kSecret, ns, secret["name"].string()), secret);
  }
  if (const json::Node node = own["node"]; node) {
    return same(state_.get(api::kNode, {}, node["name"].string()), node);
  }
  return true;
}

// A token that was minted while the cluster time was ahead starts in the future. That is accepted
// where deleting its Pod or Secret ends it, since many programs read their token only once.
bool Tokens::is_current(json::Node claims) const {
  const int64_t now = clock_.trusted().seconds();
  if (!claims["exp"].is_integer()) return false;
  if (const int64_t end = claims["exp"].integer(); end <= now) {
    clock_.note_expiry(unix_time(std::max<int64_t>(end, 0)));
    return false;
  }
  const json::Node own = claims[kPrivate];
  return own["pod"] || own["secret"] || claims["nbf"].integer() <= now + kLeewaySeconds;
}

Result<Tokens::Bearer> Tokens::verify(std::string_view token,
                                      const std::vector<std::string>& audiences) {
  if (key_pem_.empty()) return unauthorized();
  const Result<std::string> text = claims_of(token);
  if (!text) return unauthorized();
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(*text);
  if (!parsed) return unauthorized();
  const json::Node claims = *parsed;
  if (claims["iss"].string() != kIssuer || !is_current(claims)) return unauthorized();
  const std::vector<std::string> own{std::string(kIssuer)};
  Bearer bearer;
  bearer.audiences = shared_audiences(claims["aud"], audiences.empty() ? own : audiences);
  if (bearer.audiences.empty()) return unauthorized();
  if (!still_exists(claims[kPrivate]) || is_of_revoked_node(claims)) return unauthorized();
  bearer.user = user_of(claims);
  return bearer;
}

}  // namespace coracle::apiserver
