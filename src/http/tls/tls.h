// SPDX-License-Identifier: GPL-2.0-or-later
// TLS >= 1.2 by mbedTLS over memory: bytes in, bytes out (ARCHITECTURE D6). ECDHE +
// AEAD only, no renegotiation, session tickets, ALPN. Nothing outside http/tls*.cc and pki/
// includes an mbedTLS header.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/message.h"
#include "port/random.h"

namespace coracle::http {

// Names client certificates that pass the handshake after their end. The site must judge their age.
class LifeExtensions {
 public:
  virtual bool is_extended(std::string_view serial) const = 0;  // as in PeerIdentity

 protected:
  ~LifeExtensions() = default;
};

struct TlsServerOptions {
  std::string certificate_pem;  // chain, leaf first
  std::string key_pem;
  std::string
      client_ca_pem;  // client certificates are optional; an unverifiable one fails the handshake
  bool http2 = true;  // ALPN h2 before http/1.1
  bool require_client = false;  // no handshake without a client certificate
  bool ignore_dates = false;    // of the client's chain: for peers that hold the CA's key anyway
  const LifeExtensions* extensions = nullptr;  // outlives the connections
};

// Shared by all connections made with it (the one use of shared ownership: connections outlive a
// rotation).
class TlsServerContext;
Result<std::shared_ptr<const TlsServerContext>> make_tls_server(const TlsServerOptions& options,
                                                                port::Random& random);

struct TlsClientOptions {
  std::string ca_pem;           // all that is trusted; unreadable certificates are skipped
  std::string certificate_pem;  // optional client certificate
  std::string key_pem;
  std::string server_name;  // checked against the certificate (DNS name or address); never empty
  // If set, the server's certificate must have this as its common name or as an organization.
  std::string server_subject;
  bool any_server = false;  // instead of server_name: the caller judges by TlsSession::peer()
  bool http2 = false;  // ALPN offers h2 before http/1.1; http::Client itself speaks only HTTP/1.1
  // Believes any server: only to fetch what is checked by other means afterwards.
  bool unverified = false;
  // The context serves one connection of a port::Worker. The CA certificates are freed after the
  // handshake.
  bool single_use = false;
  bool ignore_dates = false;  // of the server's chain: for servers that hold the CA's key anyway
};

class TlsClientContext;
Result<std::shared_ptr<const TlsClientContext>> make_tls_client(const TlsClientOptions& options,
                                                                port::Random& random);

}  // namespace coracle::http
