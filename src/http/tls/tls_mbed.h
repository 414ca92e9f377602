// SPDX-License-Identifier: GPL-2.0-or-later
// mbedTLS as tls.cc and tls_session.cc share it. Private to http/tls*.cc.
#pragma once

#include <string_view>

#include <mbedtls/pk.h>
#include <mbedtls/ssl.h>
#include <mbedtls/version.h>
#include <mbedtls/x509_crt.h>

#include "base/result.h"
#include "http/tls/system_cas.h"
#include "http/tls/tls.h"
#include "http/tls/tls_session.h"
#include "http/tls/tls_tickets.h"
#include "pki/mbedtls.h"
#include "port/random.h"

namespace coracle::http {

// What both sides configure: certificate, key, trust anchors and the rules of ARCHITECTURE D6.
struct TlsSettings {
  TlsSettings();
  ~TlsSettings();
  TlsSettings(const TlsSettings&) = delete;
  TlsSettings& operator=(const TlsSettings&) = delete;

  Result<> set_up(int endpoint, port::Random& random);
  Result<> use_certificate(std::string_view certificate_pem, std::string_view key_pem);
  Result<> trust(std::string_view ca_pem);
  Result<> trust_bundle(std::string_view bundle_pem);  // clients only: ca_bundle.h
  void release_anchors() const;                        // no later handshake can succeed
  void allow_tls13_aes(bool allowed) const;  // servers only, before each step of a handshake
  void offer_rsa_pss(bool offered) const;    // clients only, likewise

  mutable mbedtls_ssl_config config;
  mbedtls_x509_crt own;
  mutable mbedtls_x509_crt anchors;
  mbedtls_pk_context key;
  port::Random* random = nullptr;
  bool ignore_dates = false;
};

class TlsServerContext {
 public:
  TlsSettings settings;
  mutable TlsTickets tickets;
  const LifeExtensions* extensions = nullptr;
};

class TlsClientContext {
 public:
  TlsSettings settings;
  std::string server_name;
  std::string server_subject;
  SystemCas system_cas;
  bool single_use = false;
  bool offers_tls13 = false;
  mutable TlsTicket last;  // TlsSession::remember()
};

using pki::raw;
using pki::view;

inline bool uses_tls13(const mbedtls_ssl_context& ssl) {
  return std::string_view(mbedtls_ssl_get_version(&ssl)) == "TLSv1.3";
}

}  // namespace coracle::http
