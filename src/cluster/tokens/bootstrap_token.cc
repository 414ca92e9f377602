// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/tokens/bootstrap_token.h"

#include "api/credential_records.h"
#include "api/kind.h"
#include "api/secret_types.h"
#include "base/bytes.h"

namespace coracle::cluster {

namespace {

std::string value_of(json::Node secret, std::string_view key) {
  return from_base64(secret["data"][key].string()).value_or("");
}

}  // namespace

std::string token_secret_name(std::string_view id) {
  return join({"bootstrap-token-", id});
}

std::string token_secret_body(const BootstrapToken& token) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("kind", "Secret");
  root.set("apiVersion", "v1");
  root.object("metadata").set("name", std::string_view(token_secret_name(token.id)));
  root.object("metadata").set("namespace", kTokenNamespace);
  root.set("type", api::kBootstrapTokenType);
  const json::Node data = root.object("data");
  const auto put = [&](std::string_view key, std::string_view value) {
    data.set(key, std::string_view(base64(value)));
  };
  put("token-id", token.id);
  put("token-secret", token.secret);
  put("usage-bootstrap-authentication", "true");
  put("coracle-role", token.role);
  if (token.expires) put("expiration", rfc3339(*token.expires));
  if (token.issued) put("coracle-issued", rfc3339(*token.issued));
  if (token.uses) put("coracle-uses", std::to_string(*token.uses));
  if (token.server_minutes) put(kServerMinutesKey, std::to_string(*token.server_minutes));
  if (!token.description.empty()) put("description", token.description);
  return json::write(root);
}

BootstrapToken read_token_secret(json::Node secret) {
  BootstrapToken token;
  token.id = value_of(secret, "token-id");
  token.role = value_of(secret, "coracle-role");
  if (token.role != "server") token.role = "agent";
  token.description = value_of(secret, "description");
  const std::string expiration = value_of(secret, "expiration");
  if (!expiration.empty()) token.expires = parse_rfc3339(expiration).value_or(Wall{});
  token.issued = parse_rfc3339(value_of(secret, "coracle-issued"));
  token.devices = value_of(secret, "coracle-devices");
  const std::string uses = value_of(secret, "coracle-uses");
  if (!uses.empty()) token.uses = parse_signed(uses).value_or(0);
  token.server_minutes = parse_signed(value_of(secret, kServerMinutesKey));
  const bool usable = value_of(secret, "usage-bootstrap-authentication") == "true" &&
                      secret["type"].string() == api::kBootstrapTokenType;
  if (usable) token.secret = value_of(secret, "token-secret");
  return token;
}

std::vector<api::ObjectRef> list_token_secrets(const api::State& state) {
  return api::list_by_prefix(state, api::kSecret, kTokenNamespace, token_secret_name(""));
}

Result<std::optional<Duration>> parse_ttl(std::string_view text) {
  if (text == "0") return std::optional<Duration>();
  constexpr Duration kTtlMax = minutes(int64_t{100'000} * 24 * 60);
  const std::optional<Duration> ttl = parse_duration(text, Days::kAllowed);
  if (ttl && *ttl >= seconds(1) && *ttl <= kTtlMax) return ttl;
  return fail(Code::kBadRequest,
              join({"invalid duration \"", text, "\": use 30m, 24h, 7d, or 0 for no expiry"}));
}

}  // namespace coracle::cluster
