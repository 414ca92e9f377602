// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/tls_errors.h"

#include <mbedtls/oid.h>

#include "base/bytes.h"
#include "http/tls/tls_mbed.h"

namespace coracle::http {
namespace {

#if !defined(MBEDTLS_SSL_PROTO_TLS1_3)
constexpr std::string_view kNoTls13 =
    "this build has no TLS 1.3 (it uses mbedTLS " MBEDTLS_VERSION_STRING
    "; TLS 1.3 needs mbedTLS 3.6)";
#else
constexpr std::string_view kNoTls13 =
    "this connection cannot use TLS 1.3 (image pulls need an mbedTLS with MBEDTLS_THREADING_C for "
    "that)";
#endif

#if MBEDTLS_VERSION_MAJOR < 4
constexpr int kUnknownSignature = MBEDTLS_ERR_X509_UNKNOWN_SIG_ALG + MBEDTLS_ERR_OID_NOT_FOUND;
constexpr int kUnknownExtension =
    MBEDTLS_ERR_X509_INVALID_EXTENSIONS + MBEDTLS_ERR_ASN1_UNEXPECTED_TAG;
#else  // It no longer adds codes.
constexpr int kUnknownSignature = MBEDTLS_ERR_X509_UNKNOWN_OID;
constexpr int kUnknownExtension = MBEDTLS_ERR_X509_INVALID_EXTENSIONS;
#endif

std::string describe(int code) {
  if (code == MBEDTLS_ERR_X509_CERT_VERIFY_FAILED) return "certificate verification failed";
  if (code == MBEDTLS_ERR_SSL_NO_CLIENT_CERTIFICATE) return "the client sent no certificate";
  if (code == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE)
    return "the peer sent a fatal alert (it rejected a certificate or the TLS parameters)";
  if (code == MBEDTLS_ERR_SSL_INVALID_RECORD)
    return "invalid TLS record; the peer may not be using TLS";
  if (code == MBEDTLS_ERR_SSL_INVALID_MAC) return "a TLS record failed authentication";
  if (code == MBEDTLS_ERR_SSL_CONN_EOF) return "the peer closed the connection";
  if (code == MBEDTLS_ERR_X509_INVALID_FORMAT) return "malformed certificate";
  if (code == MBEDTLS_ERR_PK_KEY_INVALID_FORMAT) return "malformed key";
  if (code == kUnknownSignature || code == MBEDTLS_ERR_PK_UNKNOWN_PK_ALG)
    return "the algorithm is not supported: mbedTLS has RSA and ECDSA, but not Ed25519 or Ed448";
  if (code == kUnknownExtension || code == MBEDTLS_ERR_X509_FEATURE_UNAVAILABLE)
    return "a certificate has a critical extension that mbedTLS does not support";
#if MBEDTLS_VERSION_NUMBER < 0x03000000
  if (code == MBEDTLS_ERR_SSL_NO_CIPHER_CHOSEN || code == MBEDTLS_ERR_SSL_NO_USABLE_CIPHERSUITE)
    return join({"the client offers no ECDHE cipher suite with AEAD for TLS 1.2, and ", kNoTls13});
#endif
  return pki::error_text(code);
}

}  // namespace

Error tls_error(std::string_view what, int code) {
  return fail(Code::kIo, join({what, ": ", describe(code)}));
}

int leading_alert(std::string_view records) {
  // Content type, version, length, level and description (RFC 8446, 5.1 and 6).
  using namespace std::string_view_literals;
  constexpr size_t kAlertRecordBytes = 7;
  if (records.size() < kAlertRecordBytes || records[0] != MBEDTLS_SSL_MSG_ALERT ||
      records.substr(3, 3) != "\x00\x02\x02"sv)
    return -1;
  return static_cast<unsigned char>(records[6]);
}

std::string explain_server_alert(int alert, bool offered_tls13) {
  if (alert == MBEDTLS_SSL_ALERT_MSG_PROTOCOL_VERSION) {
    if (offered_tls13) return "the server supports neither TLS 1.2 nor TLS 1.3";
    return join({"the server does not accept TLS 1.2, and ", kNoTls13});
  }
  if (alert != MBEDTLS_SSL_ALERT_MSG_HANDSHAKE_FAILURE) return {};
  return "the server refused the handshake; it may require a client certificate, have an Ed25519 "
         "certificate, which mbedTLS does not support, or lack ECDHE cipher suites with AEAD";
}

}  // namespace coracle::http
