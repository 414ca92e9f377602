// SPDX-License-Identifier: GPL-2.0-or-later
// Clients that resume sessions. tests/mbedtls runs these with and without TLS 1.3.
#include "http/tls/tls_session.h"

#include <string>

#include <gtest/gtest.h>

#include "http/tls/client_hello.h"
#include "pki/integrity.h"
#include "pki/passed_checks.h"
#include "tests/unit/http/world.h"

namespace coracle::http {
namespace {

// Connects, sends one request, and returns whether the session was resumed.
bool request_resumes(World& world, const std::shared_ptr<const TlsClientContext>& tls) {
  Peer peer(world, tls);
  world.network.run();
  peer.stream.write("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
  world.network.run();
  EXPECT_TRUE(peer.got.ends_with("hello"));
  peer.stream.tls().remember();
  return peer.stream.tls().resumed();
}

TEST(TlsResumption, TheIdentityOutlastsSeveralResumptions) {
  World world;
  const auto tls = world.client_tls(alice());
  EXPECT_FALSE(request_resumes(world, tls));
  const PeerIdentity first = world.site.requests.back().peer;
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(request_resumes(world, tls));
    const PeerIdentity& again = world.site.requests.back().peer;
    EXPECT_TRUE(again.verified);
    EXPECT_EQ(again.common_name, "alice");
    EXPECT_EQ(again.organizations, first.organizations);
    EXPECT_EQ(again.serial, first.serial);
  }
}

TEST(TlsResumption, AnAnonymousClientStaysAnonymous) {
  World world;
  const auto named = world.client_tls(alice());
  const auto anonymous = world.client_tls();
  EXPECT_FALSE(request_resumes(world, anonymous));
  EXPECT_FALSE(request_resumes(world, named));
  EXPECT_TRUE(request_resumes(world, named));
  EXPECT_TRUE(request_resumes(world, anonymous));
  EXPECT_FALSE(world.site.requests.back().peer.verified);
}

TEST(TlsResumption, ASessionIsNotOfferedAgainAfterAFailedHandshake) {
  World world;
  const auto tls = world.client_tls(alice());
  EXPECT_FALSE(request_resumes(world, tls));

  TlsSession refused(tls, world.clock.trusted(), TlsTicket());
  refused.handshake();
  const std::string protocol_version_alert("\x15\x03\x03\x00\x02\x02\x46", 7);
  refused.receive(protocol_version_alert);
  EXPECT_EQ(refused.handshake(), TlsSession::State::kFailed);
  refused.keep_rest();
  EXPECT_TRUE(refused.failed_to_resume());

  EXPECT_FALSE(request_resumes(world, tls));
  EXPECT_TRUE(request_resumes(world, tls));
}

TEST(TlsKeys, ACheckedKeyMustStillMatchItsCertificate) {
  World world;
  pki::PassedChecks checks("");
  const pki::PassedChecks::Scope scope(checks);
  TlsServerOptions options;
  options.key_pem = testing_certificates::kServerKey;
  ASSERT_TRUE(pki::check_key(options.key_pem, world.random));
  options.certificate_pem = testing_certificates::kServer;
  EXPECT_TRUE(make_tls_server(options, world.random));
  options.certificate_pem = testing_certificates::kClient;
  EXPECT_FALSE(make_tls_server(options, world.random));
}

TEST(ClientHello, OnlyAWholeEntryOfTheListIsAnOffer) {
  using namespace std::string_literals;
  const std::string hello = "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"s + std::string(32, 'r') +
                            "\x02id\x00\x04\x13\x02\x13\x03"s;
  EXPECT_TRUE(offers_cipher_suite(hello, 0x1303));
  EXPECT_FALSE(offers_cipher_suite(hello, 0x0213));
  EXPECT_FALSE(offers_cipher_suite(hello + "\x13\x01", 0x1301));
  for (size_t at = 0; at < hello.size(); ++at) {
    EXPECT_FALSE(offers_cipher_suite(hello.substr(0, at), 0x1303)) << at;
    EXPECT_FALSE(offers_cipher_suite(std::string(hello).replace(at, 1, "\xff"), 0x1301)) << at;
  }
  std::string short_record = hello;
  short_record.replace(3, 2, "\x00\x2d"s);
  EXPECT_FALSE(offers_cipher_suite(short_record, 0x1303));
}

}  // namespace
}  // namespace coracle::http
