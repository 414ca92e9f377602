// SPDX-License-Identifier: GPL-2.0-or-later
// ID tokens and their configuration. tests/field has a real provider, with all algorithms.
#include <gtest/gtest.h>

#include "api/oidc/claim_mapping.h"
#include "api/oidc/web_token.h"
#include "base/bytes.h"
#include "pki/certificate.h"
#include "pki/token.h"
#include "port/sim/world.h"

namespace coracle::api {
namespace {

constexpr std::string_view kOidcIssuer = "url: 'https://id.test', audiences: [k]";
constexpr std::string_view kBySubject = "claimMappings: {username: {claim: sub, prefix: ''}}";

// The user's name, UID, groups and extra values, or the error.
std::string oidc_outcome(std::string_view rules,
                         std::string_view claims,
                         std::string_view issuer = kOidcIssuer) {
  AuthenticationConfig config;
  const Result<> read = config.read(
      join({"apiVersion: apiserver.config.k8s.io/v1beta1\nkind: AuthenticationConfiguration\n",
            "jwt: [{issuer: {", issuer, "}, ", rules, "}]"}));
  if (!read) return read.error().message;
  json::Tree tree;
  const Result<OidcUser> user = map_claims(config, config.authenticators().first(),
                                           *tree.parse_yaml(join({"{aud: [x, k], ", claims, "}"})));
  if (!user) return user.error().message;
  std::string text = join({"<", user->name, "|", user->uid, "|"});
  for (const std::string& group : user->groups)
    text += group + ",";
  for (const auto& [key, value] : user->extra)
    text += join({"|", key, "=", value});
  return text + ">";
}

TEST(Oidc, MapsAndRefusesClaims) {
  const std::string by_email = "claimMappings: {username: {claim: email, prefix: 'p:'}}";
  const auto with = [](std::string_view more) {
    return join({"claimMappings: {username: {expression: claims.sub}, ", more, "}"});
  };
  const auto rule = [](std::string_view type, std::string_view text) {
    return join({kBySubject, ", ", type, "ValidationRules: [{", text, "}]"});
  };
  const std::string groups = with("groups: {claim: g, prefix: 'o:'}");
  const std::string cases[][3] = {
      {by_email, "email: a", "<p:a||>"},
      {by_email, "email: a, email_verified: 'true'", "not verified"},
      {by_email, "email: ''", "empty"},
      {by_email, "email: 5", "not a string"},
      {by_email, "email: a, aud: {x: k}", "another audience"},
      {groups, "sub: 'system:node:a'", "reserved"},
      {groups, "sub: kube-apiserver-kubelet-client", "reserved"},
      {groups, "sub: ' system:node:a'", "spaces"},
      {groups, R"(sub: a, g: ["x\r\ny", "late ", z])", "<a||o:z,>"},
      {groups, "sub: a", "<a||>"},
      {groups, "sub: a, g: x", "<a||o:x,>"},
      {groups, "sub: a, g: [x, '', z], jti: j",
       "o:x,o:z,|authentication.kubernetes.io/credential-id=JTI=j>"},
      {groups, "sub: a, g: [1]", "not a string"},
      {groups, "sub: a, _claim_names: {g: s}", "distributed claims"},
      {with("groups: {expression: 'claims.r.split(\",\")'}"), "sub: a, r: 'x,z'", "<a||x,z,>"},
      {with("groups: {expression: claims.r}"), "sub: a", "no such key"},
      {with("uid: {claim: u}"), "sub: a", "uid: the value is missing"},
      {with("extra: [{key: a.b/c, valueExpression: 'claims.?t.orValue(\"\")'}]"), "sub: a",
       "<a||>"},
      {rule("claim", "claim: hd, requiredValue: x"), "sub: a, hd: x", "<a||>"},
      {rule("claim", "claim: hd"), "sub: a", "required value"},
      {rule("claim", "expression: claims.exp - claims.nbf <= 5, message: long"),
       "sub: a, exp: 9, nbf: 1", "failed: long"},
      {rule("claim", "expression: claims.ok"), "sub: a, ok: 1", "rule failed"},
      {rule("user", "expression: 'user.groups.all(g, g != \"x\")'"), "sub: a", "<a||>"},
      // Errors of the configuration:
      {rule("user", "expression: claims.ok"), "", "undeclared"},
      {rule("user", "expression: '1'"), "", "must evaluate to bool"},
      {rule("claim", "claim: a, expression: 'true'"), "", "either claim"},
      {rule("claims", "claim: a"), "", "\"claimsValidationRules\" is not supported"},
      {with("groups: {claim: g}"), "", "needs a prefix"},
      {with("groups: g"), "", "must be a mapping"},
      {with("extra: [{key: a.k8s.io/c, valueExpression: claims.a}]"), "", "outside k8s.io"},
      {"claimMappings: {username: {expression: claims.email}}", "", "claims.email_verified"},
      {"claimMappings: {}", "", "username needs"},
      {join({kBySubject, ", ", kBySubject}), "", "given twice"}};
  for (const auto& [rules, claims, expected] : cases)
    EXPECT_PRED_FORMAT2(testing::IsSubstring, expected, oidc_outcome(rules, claims)) << rules;
  for (const char* issuer :
       {"url: 'http://a', audiences: [k]", "url: 'https://u@a', audiences: [k]", "url: 'https://a'",
        "url: 'https://a', audiences: [k, l]", "url: 'https://a', audiences: k"})
    EXPECT_TRUE(oidc_outcome(kBySubject, "sub: a", issuer).starts_with("jwt[0]: issuer: "))
        << issuer;
}

TEST(Oidc, ChecksTheLifetime) {
  json::Tree tree;
  for (const char* good : {"exp: 101", "{exp: 1.0e+30, nbf: 160}"})
    EXPECT_TRUE(check_token_lifetime(*tree.parse_yaml(good), unix_time(100))) << good;
  for (const char* bad :
       {"{}", "exp: 100", "exp: '999'", "{exp: 999, nbf: 161}", "{exp: 999, nbf: x}"})
    EXPECT_FALSE(check_token_lifetime(*tree.parse_yaml(bad), unix_time(100))) << bad;
}

TEST(Oidc, AcceptsOnlyUsableKeysAndWholeTokens) {
  port_sim::World world(1);
  port::Random& random = world.machine().random();
  const std::string key = *pki::make_key(random);
  std::string list =
      R"([5, [1], {"kty":"oct","k":"AA"}, {"kty":"RSA","n":"AQAB","e":"AQAB"}, {"kty":"RSA","n":"AA","e":"AA"}, {"crv":"P-256"})";
  for (int i = 0; i < 40; ++i)
    list += "," + *pki::token_key(key);
  json::Tree tree;
  std::vector<WebKey> keys = take_web_keys(*tree.parse(list + "]"));
  EXPECT_EQ(tree.root().size(), 32u);
  EXPECT_TRUE(take_web_keys(tree.root()) == keys);
  keys.resize(1);
  const std::string token = *pki::sign_token(R"({"sub":"a"})", key, random);
  EXPECT_TRUE(WebToken(token).is_signed_by(keys));
  for (size_t i = 0; i + 1 < token.size(); i += 3) {
    std::string changed = token;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(WebToken(changed).is_signed_by(keys)) << i;
    EXPECT_FALSE(WebToken(token.substr(0, i)).is_signed_by(keys)) << i;
  }
  EXPECT_FALSE(
      WebToken(token.substr(0, token.rfind('.') + 1) + std::string(86, 'A')).is_signed_by(keys));
  EXPECT_FALSE(
      WebToken(*pki::sign_token(R"({"sub":"a","sub":"b"})", key, random)).is_signed_by(keys));
  keys[0].algorithm = "ES384";
  EXPECT_FALSE(WebToken(token).is_signed_by(keys));
}

}  // namespace
}  // namespace coracle::api
