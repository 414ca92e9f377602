// SPDX-License-Identifier: GPL-2.0-or-later
// Client certificates and bearer tokens, without the request pipeline.
#include "api/credential_records.h"
#include "apiserver/auth/authenticator.h"
#include "pki/certificate.h"
#include "pki/token.h"
#include "port/sim/world.h"
#include "tests/unit/apiserver/yaml_members.h"

namespace coracle::apiserver {
namespace {

class CredentialsTest : public testing::Test, port::TimeSource {
 protected:
  CredentialsTest() {
    machine.clock().use_source(this);
    state.put(api::kServiceAccount, "ns/app");
  }
  Wall cluster_time() const override { return unix_time(now); }
  Wall corrected_wall() const override { return unix_time(now); }
  void note_expiry(Wall at) override { noted_expiry = at.seconds(); }

  static TokenTerms terms(BoundObject bound = {}, BoundObject node = {}) {
    return {"ns", "app", "uid-app", {}, 3600, std::move(bound), std::move(node)};
  }
  std::string mint(const TokenTerms& wanted) { return tokens.mint(wanted)->text; }
  bool is_valid(std::string_view token) { return tokens.verify(token, {}).has_value(); }
  json::Node claims(std::string_view token) {
    return *tree.parse(*from_base64url(split(token, '.')[1]));
  }
  void put_record(std::string_view type, std::string_view name, std::string_view text) {
    state.put(api::kConfigMap, "kube-system/" + api::record_name(type, name),
              join({"data: {record: '", text, "'}"}));
  }
  static http::Request with_header(const std::string& authorization) {
    http::Request request;
    request.peer_address = "192.0.2.9";
    request.headers = {{"authorization", authorization}};
    return request;
  }
  static http::Request with_certificate(const std::string& name) {
    http::Request request;
    request.peer = {true, name, {"staff"}, "01", {'f'}};
    return request;
  }

  port_sim::World world{1};
  port_sim::Machine& machine = world.machine();
  store::MemoryStore state;
  const std::string key = *pki::make_key(machine.random());
  Tokens tokens{machine.clock(), machine.random(), state, key};
  Authenticator authenticator{tokens, state, machine.clock()};
  json::Tree tree;
  int64_t now = 10'000;
  int64_t noted_expiry = 0;
};

TEST_F(CredentialsTest, OnlyHealthAndVersionArePublic) {
  for (const char* path : {"/livez", "/readyz/ping", "/healthz/", "/version", "/version/"})
    EXPECT_TRUE(is_public_path(path)) << path;
  for (const char* path : {"/livezz", "/apis/", "/api/v1", "/version/x", "/"})
    EXPECT_FALSE(is_public_path(path)) << path;
  http::Request request;
  request.path = "/version";
  EXPECT_EQ(authenticator.user_of(request)->name, "system:anonymous");
  EXPECT_TRUE(authenticator.user_of(request)->in("system:unauthenticated"));
  EXPECT_TRUE(authenticator.is_still_valid(request));
}

TEST_F(CredentialsTest, TheSchemeIsBearerInAnyCase) {
  const std::string token = mint(terms());
  EXPECT_TRUE(authenticator.user_of(with_header("bEARER  " + token)));
  EXPECT_FALSE(authenticator.user_of(with_header("Digest " + token)));
  EXPECT_FALSE(authenticator.user_of(with_header("Bearer")));
  EXPECT_TRUE(authenticator.is_still_valid(with_header("Bearer " + token)));
  state.erase(api::kServiceAccount, "ns/app");
  EXPECT_FALSE(authenticator.is_still_valid(with_header("Bearer " + token)));
}

TEST_F(CredentialsTest, ARevocationEndsACertificateThatWasAcceptedBefore) {
  for (const std::string name : {"ann", "system:node:a"}) {
    const http::Request request = with_certificate(name);
    EXPECT_EQ(authenticator.user_of(request)->certificate, request.peer.fingerprint);
    state.reads = 0;
    EXPECT_TRUE(authenticator.is_still_valid(request));
    EXPECT_EQ(state.reads, 0);
    if (name == "ann")
      put_record("user", "ann", R"({"unlistedRevoked":true})");
    else
      put_record("node", "a", R"({"revocations":1})");
    EXPECT_FALSE(authenticator.is_still_valid(request));
    EXPECT_FALSE(authenticator.user_of(request));
  }
}

TEST_F(CredentialsTest, ARecordedCertificateExpiresWithoutAWrite) {
  put_record("user", "ann", api::UserRecord{"ann", {{"01", {}, "", unix_time(now + 5)}}}.text());
  EXPECT_TRUE(authenticator.user_of(with_certificate("ann")));
  now += 6;
  EXPECT_FALSE(authenticator.user_of(with_certificate("ann")));
}

TEST_F(CredentialsTest, OnlyInvalidSignaturesCountAgainstAnAddress) {
  const auto refusal = [&](const std::string& token) {
    return authenticator.user_of(with_header("Bearer " + token)).error().code;
  };
  const std::string good = mint(terms());
  const std::string orphaned = mint(terms({"Pod", "gone", "1"}));
  ASSERT_TRUE(is_valid(good));
  for (int i = 0; i < 50; ++i) {
    for (const char* token : {"opaque", orphaned.c_str(), "a.b.c"})
      ASSERT_EQ(refusal(token), Code::kUnauthorized);
  }
  EXPECT_EQ(refusal("a.b.c"), Code::kTooManyRequests);
  EXPECT_TRUE(authenticator.user_of(with_header("Bearer " + good)));
  metrics::Text text;
  metrics::Family::write_all(metrics::Endpoint::kNode, text);
  EXPECT_NE(text.take().find("invalid_tokens"), std::string::npos);
}

TEST_F(CredentialsTest, TokensHaveTheClaimsOfKubernetes) {
  const std::pair<TokenTerms, const char*> cases[] = {
      {terms(), ""},
      {terms({"Secret", "s", "u"}), "secret: {name: s, uid: u}"},
      {terms({"Node", "a", "u"}), "node: {name: a, uid: u}"},
      {terms({"Pod", "p", "u"}, {"Node", "a", ""}), "pod: {name: p, uid: u}, node: {name: a}"}};
  for (const auto& [wanted, bound] : cases) {
    const json::Node all = claims(mint(wanted));
    const std::string_view id = all["jti"].string();
    ASSERT_EQ(id.size(), 36u);
    EXPECT_EQ(id.substr(13, 2), "-4");
    EXPECT_TRUE(has_word("-8 -9 -a -b", ' ', id.substr(18, 2))) << id;
    all.remove("jti");
    EXPECT_TRUE(has_exactly(all, join({"aud: ['", kIssuer, "'], iss: '", kIssuer, R"(', exp: 13600,
        iat: 10000, nbf: 10000, sub: 'system:serviceaccount:ns:app',
        kubernetes.io: {namespace: ns, serviceaccount: {name: app, uid: uid-app}, )",
                                       bound, "}"})));
  }
}

TEST_F(CredentialsTest, OnlyAProjectedTokenForThisServerIsExtended) {
  TokenTerms wanted = terms({"Pod", "p", "u"});
  wanted.seconds = 3607;
  wanted.audiences = {std::string(kIssuer)};
  const json::Node extended = claims(mint(wanted));
  EXPECT_EQ(extended["exp"].integer(), now + 365 * 86'400);
  EXPECT_EQ(extended["kubernetes.io"]["warnafter"].integer(), now + 3607);
  wanted.audiences = {"vault"};
  EXPECT_EQ(claims(mint(wanted))["exp"].integer(), now + 3607);
}

TEST_F(CredentialsTest, ABoundTokenEndsWithItsObjectAndNotEvenANamesakeRevivesIt) {
  for (const api::Kind* kind : {&api::kPod, &api::kSecret, &api::kNode}) {
    const char* path = kind->namespaced ? "ns/x" : "x";
    const std::string token = mint(terms({std::string(kind->name), "x", "uid-x"}));
    state.put(*kind, path);
    EXPECT_TRUE(is_valid(token));
    state.put(*kind, path, "metadata: {deletionTimestamp: '2020-01-01T00:00:00Z'}");
    EXPECT_EQ(is_valid(token), kind == &api::kPod);
    state.put(*kind, path, "metadata: {uid: other}");
    EXPECT_FALSE(is_valid(token));
  }
}

TEST_F(CredentialsTest, TheTokensOfARevokedNodeStayInvalidAfterItsReplacementHasJoined) {
  state.put(api::kPod, "ns/p");
  const TokenTerms wanted = terms({"Pod", "p", "uid-p"}, {"Node", "a", "u"});
  const std::string old = mint(wanted);
  EXPECT_TRUE(is_valid(old));
  put_record("node", "a", R"({"revocations":1,"identity":"new"})");
  EXPECT_FALSE(is_valid(old));
  EXPECT_TRUE(is_valid(mint(wanted)));
}

TEST_F(CredentialsTest, AnUnboundTokenCostsOneRead) {
  EXPECT_TRUE(is_valid(mint(terms())));
  EXPECT_EQ(state.reads, 1);
}

TEST_F(CredentialsTest, ExpiriesReachTheClockAndOnlyBoundTokensMayStartInTheFuture) {
  state.put(api::kPod, "ns/p");
  const std::string bound = mint(terms({"Pod", "p", "uid-p"}));
  EXPECT_EQ(noted_expiry, 0);
  const std::string unbound = mint(terms());
  EXPECT_EQ(std::exchange(noted_expiry, 0), 13'600);
  now -= 60;
  EXPECT_TRUE(is_valid(unbound));
  now -= 1;
  EXPECT_FALSE(is_valid(unbound));
  EXPECT_TRUE(is_valid(bound));
  now = 13'600;
  EXPECT_FALSE(is_valid(bound));
  EXPECT_EQ(noted_expiry, 13'600);
}

TEST_F(CredentialsTest, ARetiredKeyEndsTokensThatWereAcceptedBefore) {
  const std::string token = mint(terms());
  ASSERT_TRUE(is_valid(token));
  tokens.use_keys(key);
  EXPECT_TRUE(tokens.has_checked_signature(token));
  tokens.use_keys(*pki::make_key(machine.random()));
  EXPECT_FALSE(is_valid(token));
  tokens.use_keys("");
  EXPECT_FALSE(is_valid(token));
}

TEST_F(CredentialsTest, AGoodSignatureDoesNotExcuseMalformedClaims) {
  const auto verify = [&](std::string_view text) {
    return tokens.verify(*pki::sign_token(text, key, machine.random()), {});
  };
  const json::Node all = claims(mint(terms()));
  all.set("aud", kIssuer);  // RFC 7519 allows one audience without a list
  all.remove("jti");
  EXPECT_TRUE(verify(json::write(all))->user.extra.empty());
  all.set_number("exp", 13'600.5);
  EXPECT_FALSE(verify(json::write(all)));
  all.set("exp", 13'600);
  all.set("iss", "other");
  EXPECT_FALSE(verify(json::write(all)));
  EXPECT_FALSE(verify("{"));
  EXPECT_FALSE(tokens.verify(mint(terms()), {""}));
}

TEST_F(CredentialsTest, UuidsAreDrawnFromTheRandomSource) {
  port_sim::Dice source(5), same(5);
  char bytes[16];
  same.fill(bytes, sizeof bytes);
  EXPECT_EQ(make_uuid(source).substr(24), hex({bytes + 10, 6}));
}

}  // namespace
}  // namespace coracle::apiserver
