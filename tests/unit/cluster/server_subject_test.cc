// SPDX-License-Identifier: GPL-2.0-or-later
// Release 0.1.0 gave an agent named "kubernetes" a certificate for the name of the API servers.
#include <string>

#include <gtest/gtest.h>

#include "cluster/node_identity.h"
#include "http/tls/tls.h"
#include "http/tls/tls_session.h"
#include "pki/certificate.h"
#include "port/sim/world.h"

namespace coracle::cluster {
namespace {

bool is_accepted_as_server(const std::string& common_name, std::string_view required) {
  port_sim::World world{5};
  port::Random& random = world.machine().random();
  const Wall now = Wall{} + seconds(1000);
  pki::CertificateOptions options;
  options.common_name = "ca";
  options.usage = pki::Usage::kAuthority;
  options.not_after = now + seconds(1000);
  const pki::KeyAndCertificate ca = *pki::self_signed(options, random);
  options.common_name = common_name;
  options.dns_names = {"kubernetes"};
  options.usage = pki::Usage::kServerAndClient;
  const pki::KeyAndCertificate own = *pki::issue(options, ca, random);

  http::TlsServerOptions serving;
  serving.certificate_pem = own.certificate_pem;
  serving.key_pem = own.key_pem;
  http::TlsClientOptions asking;
  asking.ca_pem = ca.certificate_pem;
  asking.server_name = "kubernetes";
  asking.server_subject = required;
  const http::TlsTicket ticket;
  http::TlsSession server(*http::make_tls_server(serving, random), now);
  http::TlsSession client(*http::make_tls_client(asking, random), now, ticket);
  std::string bytes;
  for (int flight = 0; flight < 8; ++flight) {
    http::TlsSession& session = flight % 2 == 0 ? client : server;
    session.receive(bytes);
    session.handshake();
    session.keep_rest();
    bytes = session.take_output();
  }
  return client.state() == http::TlsSession::State::kOpen;
}

TEST(ServerSubject, AnAgentsCertificateDoesNotPassForAServer) {
  EXPECT_TRUE(is_accepted_as_server("system:node:kubernetes", "")) << "the name alone matches";
  EXPECT_FALSE(is_accepted_as_server("system:node:kubernetes", kApiServerSubject));
  EXPECT_TRUE(is_accepted_as_server(std::string(kApiServerSubject), kApiServerSubject));
}

}  // namespace
}  // namespace coracle::cluster
