// SPDX-License-Identifier: GPL-2.0-or-later
// The state behind a TlsSession. tls_session.cc has its records, tls_verification.cc its checks of
// the peer's certificate.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/tls/tls_mbed.h"
#include "http/tls/tls_session.h"

namespace coracle::http {

inline constexpr std::string_view kCommonNameOid = "\x55\x04\x03";
inline constexpr std::string_view kOrganizationOid = "\x55\x04\x0a";
inline constexpr uint32_t kTimeFlags = MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE;

// The client's certificate from the ticket of a resumed TLS 1.3 session.
struct ResumedCertificate {
  ResumedCertificate() { mbedtls_x509_crt_init(&parsed); }
  ~ResumedCertificate() { mbedtls_x509_crt_free(&parsed); }
  ResumedCertificate(const ResumedCertificate&) = delete;
  ResumedCertificate& operator=(const ResumedCertificate&) = delete;
  mbedtls_x509_crt parsed;
};

struct TlsSession::Core {
  Core(const TlsSettings& settings, Wall at)
      : started(at),
        now(settings.ignore_dates ? "" : rfc3339(at)) {
    const pki::LibraryLock lock;
    mbedtls_ssl_init(&ssl);
    identity.ssl = &ssl;
    const int code = mbedtls_ssl_setup(&ssl, &settings.config);
    ASSERT(code == 0);  // out of memory
    mbedtls_ssl_set_bio(&ssl, this, put, take, nullptr);
    mbedtls_ssl_set_verify(&ssl, verify, this);
  }
  ~Core() {
    const pki::LibraryLock lock;
    mbedtls_ssl_free(&ssl);
  }
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  static int put(void* self, const unsigned char* bytes, size_t count);
  static int take(void* self, unsigned char* out, size_t room);
  static int verify(void* self, mbedtls_x509_crt* certificate, int depth, uint32_t* problems);
  void prefer_chacha();
  void fail_with(std::string_view what, int code);
  uint32_t date_problems(const mbedtls_x509_crt& certificate, int depth) const;
  void note_time_problems(const mbedtls_x509_crt& certificate, uint32_t problems);
  std::string verification_failure(uint32_t problems) const;
  void check_server(const mbedtls_x509_crt& certificate, int depth, uint32_t& problems);
  void find_other_path(mbedtls_x509_crt& chain, uint32_t& problems);
  void verify_again(mbedtls_x509_crt& chain, mbedtls_x509_crt& anchors, uint32_t& problems);
  void verify_with_system_cas(mbedtls_x509_crt& chain, uint32_t& problems);
  void restore_identity();
  const mbedtls_x509_crt* peer_certificate() const;
  void check_peer();

  std::shared_ptr<const TlsServerContext> server;
  std::shared_ptr<const TlsClientContext> client;
  mbedtls_ssl_context ssl;
  Wall started;
  std::string now;   // empty: dates are not checked
  std::string kept;  // input of earlier events
  size_t kept_taken = 0;
  std::string_view fresh;  // input of this event
  size_t reads_left = SIZE_MAX;
  std::string output;
  std::string why;
  std::string validity_limit;  // that a certificate of the peer violates
  TicketIdentity identity;     // server side
  std::unique_ptr<ResumedCertificate> resumed_certificate;
  std::shared_ptr<TlsTicket::Saved> offered_session;  // client side, during the handshake
  const mbedtls_x509_crt* tried_anchors = nullptr;    // during verify_again()
  uint32_t issuer_problems = 0;                       // of the server's chain above its certificate
  int alert = -1;  // that ended the handshake, if it was readable
  int error_code = 0;
  TlsFailure failure = TlsFailure::kOther;
  State state = State::kHandshaking;
  std::optional<bool> offers_chacha;  // the client, for TLS 1.3
  bool offers_pss = true;             // client side
  bool saw_certificates = false;
  bool remembers = false;  // TlsSession::remember() was called
};

}  // namespace coracle::http
