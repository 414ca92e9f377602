// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/tls.h"

#include <algorithm>
#include <array>

#if __has_include(<psa/crypto.h>)
#include <psa/crypto.h>
#endif

#include "http/tls/ca_bundle.h"
#include "http/tls/tls_errors.h"
#include "http/tls/tls_mbed.h"
#include "pki/passed_checks.h"
#include "pki/primitives.h"

namespace coracle::http {
namespace {

// ECDHE and AEAD only. ChaCha20 first: without carry-less multiplication in mbedTLS 2.28 it
// moves 1.7 times the bytes of AES-GCM, and boards without AES instructions gain far more. The RSA
// forms serve certificates of others.
constexpr int kCipherSuites[] = {
#if MBEDTLS_VERSION_NUMBER >= 0x03000000
    MBEDTLS_TLS1_3_CHACHA20_POLY1305_SHA256,
    MBEDTLS_TLS1_3_AES_128_GCM_SHA256,
    MBEDTLS_TLS1_3_AES_256_GCM_SHA384,
#endif
    MBEDTLS_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
    MBEDTLS_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
    MBEDTLS_TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
    MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
    MBEDTLS_TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
    0,
};

#if MBEDTLS_VERSION_NUMBER >= 0x03000000 && defined(MBEDTLS_CHACHAPOLY_C)
constexpr auto kSuitesWithoutTls13Aes = [] {
  std::array<int, std::size(kCipherSuites)> suites{};
  std::ranges::copy_if(kCipherSuites, suites.begin(), [](int suite) {
    return suite != MBEDTLS_TLS1_3_AES_128_GCM_SHA256 && suite != MBEDTLS_TLS1_3_AES_256_GCM_SHA384;
  });
  return suites;
}();
#endif

// P-256 is the curve that mbedTLS computes fastest; the others are for peers that lack it, and
// for the keys of their certificates.
#if MBEDTLS_VERSION_NUMBER >= 0x03000000
constexpr uint16_t kGroups[] = {
    MBEDTLS_SSL_IANA_TLS_GROUP_SECP256R1, MBEDTLS_SSL_IANA_TLS_GROUP_X25519,
    MBEDTLS_SSL_IANA_TLS_GROUP_SECP384R1, MBEDTLS_SSL_IANA_TLS_GROUP_SECP521R1,
    MBEDTLS_SSL_IANA_TLS_GROUP_NONE};
#else
constexpr mbedtls_ecp_group_id kGroups[] = {MBEDTLS_ECP_DP_SECP256R1, MBEDTLS_ECP_DP_CURVE25519,
                                            MBEDTLS_ECP_DP_SECP384R1, MBEDTLS_ECP_DP_SECP521R1,
                                            MBEDTLS_ECP_DP_NONE};
#endif

#if defined(MBEDTLS_SSL_PROTO_TLS1_3)
// What a client accepts. RSA-PSS comes last, so that the list can end before it.
constexpr uint16_t kSignatures[] = {
    MBEDTLS_TLS1_3_SIG_ECDSA_SECP256R1_SHA256, MBEDTLS_TLS1_3_SIG_ECDSA_SECP384R1_SHA384,
    MBEDTLS_TLS1_3_SIG_ECDSA_SECP521R1_SHA512, MBEDTLS_TLS1_3_SIG_RSA_PKCS1_SHA256,
    MBEDTLS_TLS1_3_SIG_RSA_PKCS1_SHA384,       MBEDTLS_TLS1_3_SIG_RSA_PKCS1_SHA512,
    MBEDTLS_TLS1_3_SIG_RSA_PSS_RSAE_SHA256,    MBEDTLS_TLS1_3_SIG_RSA_PSS_RSAE_SHA384,
    MBEDTLS_TLS1_3_SIG_RSA_PSS_RSAE_SHA512,    MBEDTLS_TLS1_3_SIG_NONE};
constexpr auto kSignaturesWithoutPss = [] {
  std::array<uint16_t, std::size(kSignatures)> signatures{};
  std::copy(kSignatures, std::ranges::find(kSignatures, MBEDTLS_TLS1_3_SIG_RSA_PSS_RSAE_SHA256),
            signatures.begin());
  return signatures;
}();
#endif

const char* alpn_of_both[] = {"h2", "http/1.1", nullptr};
const char* alpn_of_http1[] = {"http/1.1", nullptr};

// A key that is known to match its own public half needs only a comparison with the certificate.
bool is_checked_pair(const mbedtls_x509_crt& certificate,
                     mbedtls_pk_context& key,
                     std::string_view key_pem) {
  if (!pki::CostlyCheck(pki::CostlyCheck::Kind::kKey, key_pem).passed_before()) return false;
  unsigned char der[256];
  const int size = mbedtls_pk_write_pubkey_der(&key, der, sizeof der);  // fills from the end
  return size > 0 &&
         view(certificate.pk_raw) == view({0, static_cast<size_t>(size), std::end(der) - size});
}

}  // namespace

TlsSettings::TlsSettings() {
  mbedtls_ssl_config_init(&config);
  mbedtls_x509_crt_init(&own);
  mbedtls_x509_crt_init(&anchors);
  mbedtls_pk_init(&key);
}

TlsSettings::~TlsSettings() {
  const pki::LibraryLock lock;
  mbedtls_ssl_config_free(&config);
  mbedtls_x509_crt_free(&own);
  mbedtls_x509_crt_free(&anchors);
  mbedtls_pk_free(&key);
}

Result<> TlsSettings::set_up(int endpoint, port::Random& source) {
#if MBEDTLS_VERSION_MAJOR == 3
  if (psa_crypto_init() != PSA_SUCCESS)
    return fail(Code::kInternal, "cannot initialize the mbedTLS crypto library");
#endif
  random = &source;
  const int code = mbedtls_ssl_config_defaults(&config, endpoint, MBEDTLS_SSL_TRANSPORT_STREAM,
                                               MBEDTLS_SSL_PRESET_DEFAULT);
  if (code != 0) return tls_error("cannot initialize TLS", code);
#if MBEDTLS_VERSION_MAJOR < 4
  mbedtls_ssl_conf_rng(&config, pki::fill_random, random);
#endif
  mbedtls_ssl_conf_ciphersuites(&config, kCipherSuites);
#if MBEDTLS_VERSION_NUMBER >= 0x03000000
  mbedtls_ssl_conf_min_tls_version(&config, MBEDTLS_SSL_VERSION_TLS1_2);
  mbedtls_ssl_conf_groups(&config, kGroups);
#else
  mbedtls_ssl_conf_min_version(&config, MBEDTLS_SSL_MAJOR_VERSION_3, MBEDTLS_SSL_MINOR_VERSION_3);
  mbedtls_ssl_conf_curves(&config, kGroups);
#endif
#if defined(MBEDTLS_SSL_PROTO_TLS1_3)
  // A resumed session also exchanges new keys.
  mbedtls_ssl_conf_tls13_key_exchange_modes(&config,
                                            MBEDTLS_SSL_TLS1_3_KEY_EXCHANGE_MODE_EPHEMERAL_ALL);
#endif
#if defined(MBEDTLS_SSL_RENEGOTIATION)
  mbedtls_ssl_conf_renegotiation(&config, MBEDTLS_SSL_RENEGOTIATION_DISABLED);
#endif
  return {};
}

Result<> TlsSettings::use_certificate(std::string_view certificate_pem, std::string_view key_pem) {
  const std::string chain_text(certificate_pem);  // mbedTLS wants the terminating NUL counted
  int code = mbedtls_x509_crt_parse(&own, raw(chain_text), chain_text.size() + 1);
  if (code != 0) return tls_error("cannot load the TLS certificate", code);
  code = pki::decode_private_key(key, std::string(key_pem), *random);
  if (code == 0 && !is_checked_pair(own, key, key_pem))
    code = pki::check_key_pair(own.pk, key, *random);
  if (code == 0) code = mbedtls_ssl_conf_own_cert(&config, &own, &key);
  if (code != 0) return tls_error("cannot load the TLS private key", code);
  return {};
}

Result<> TlsSettings::trust_bundle(std::string_view bundle_pem) {
  TRY(load_ca_bundle(bundle_pem, anchors));
  mbedtls_ssl_conf_ca_chain(&config, &anchors, nullptr);
  return {};
}

void TlsSettings::allow_tls13_aes([[maybe_unused]] bool allowed) const {
#if MBEDTLS_VERSION_NUMBER >= 0x03000000 && defined(MBEDTLS_CHACHAPOLY_C)
  mbedtls_ssl_conf_ciphersuites(&config, allowed ? kCipherSuites : kSuitesWithoutTls13Aes.data());
#endif
}

void TlsSettings::offer_rsa_pss([[maybe_unused]] bool offered) const {
#if defined(MBEDTLS_SSL_PROTO_TLS1_3)
  mbedtls_ssl_conf_sig_algs(&config, offered ? kSignatures : kSignaturesWithoutPss.data());
#endif
}

void TlsSettings::release_anchors() const {
  const pki::LibraryLock lock;
  mbedtls_x509_crt_free(&anchors);
  mbedtls_x509_crt_init(&anchors);
}

Result<> TlsSettings::trust(std::string_view ca_pem) {
  const std::string text(ca_pem);
  const int code = mbedtls_x509_crt_parse(&anchors, raw(text), text.size() + 1);
  if (code != 0) return tls_error("cannot load the CA certificate", code);
  mbedtls_ssl_conf_ca_chain(&config, &anchors, nullptr);
  return {};
}

Result<std::shared_ptr<const TlsServerContext>> make_tls_server(const TlsServerOptions& options,
                                                                port::Random& random) {
  const pki::LibraryLock lock;
  auto context = std::make_shared<TlsServerContext>();
  TlsSettings& settings = context->settings;
  TRY(settings.set_up(MBEDTLS_SSL_IS_SERVER, random));
  context->extensions = options.extensions;
  settings.ignore_dates = options.ignore_dates;
  TRY(settings.use_certificate(options.certificate_pem, options.key_pem));
  if (options.require_client && options.client_ca_pem.empty()) {
    return fail(Code::kInternal, "cannot verify TLS clients: no CA certificate is configured");
  }
  if (options.client_ca_pem.empty()) {
    mbedtls_ssl_conf_authmode(&settings.config, MBEDTLS_SSL_VERIFY_NONE);
  } else {
    TRY(settings.trust(options.client_ca_pem));
    mbedtls_ssl_conf_authmode(&settings.config, options.require_client
                                                    ? MBEDTLS_SSL_VERIFY_REQUIRED
                                                    : MBEDTLS_SSL_VERIFY_OPTIONAL);
  }
  const int code = mbedtls_ssl_conf_alpn_protocols(&settings.config,
                                                   options.http2 ? alpn_of_both : alpn_of_http1);
  if (code != 0) return tls_error("cannot configure ALPN", code);
  context->tickets.set_up(settings.config, random);
  return std::shared_ptr<const TlsServerContext>(std::move(context));
}

Result<std::shared_ptr<const TlsClientContext>> make_tls_client(const TlsClientOptions& options,
                                                                port::Random& random) {
  return make_tls_client(options, SystemCas(), random);
}

Result<std::shared_ptr<const TlsClientContext>> make_tls_client(const TlsClientOptions& options,
                                                                const SystemCas& system_cas,
                                                                port::Random& random) {
  if (options.server_name.empty() && !options.any_server) {
    return fail(Code::kInternal, "cannot verify the TLS server: no server name is configured");
  }
  const pki::LibraryLock lock;
  auto context = std::make_shared<TlsClientContext>();
  context->server_name = options.server_name;
  context->server_subject = options.server_subject;
  context->system_cas = system_cas;
  TlsSettings& settings = context->settings;
  TRY(settings.set_up(MBEDTLS_SSL_IS_CLIENT, random));
  settings.ignore_dates = options.ignore_dates;
  context->single_use = options.single_use;
  if (!options.unverified) TRY(settings.trust_bundle(options.ca_pem));
#if defined(MBEDTLS_SSL_PROTO_TLS1_3)
  context->offers_tls13 = true;
#endif
#if defined(MBEDTLS_SSL_TLS1_3_SIGNAL_NEW_SESSION_TICKETS_ENABLED) && \
    defined(MBEDTLS_SSL_PROTO_TLS1_3)
  // Since 3.6.1 a client drops the tickets of TLS 1.3 unless it asks for them.
  mbedtls_ssl_conf_tls13_enable_signal_new_session_tickets(
      &settings.config, MBEDTLS_SSL_TLS1_3_SIGNAL_NEW_SESSION_TICKETS_ENABLED);
#endif
  // PSA, which TLS 1.3 always uses, has global key slots that only MBEDTLS_THREADING_C protects.
#if MBEDTLS_VERSION_MAJOR == 3 && !defined(MBEDTLS_THREADING_C)
#if defined(MBEDTLS_USE_PSA_CRYPTO)
#error "mbedTLS with MBEDTLS_USE_PSA_CRYPTO must also be built with MBEDTLS_THREADING_C"
#endif
  if (options.single_use) {
    mbedtls_ssl_conf_max_tls_version(&settings.config, MBEDTLS_SSL_VERSION_TLS1_2);
    context->offers_tls13 = false;
  }
#endif
  mbedtls_ssl_conf_authmode(
      &settings.config, options.unverified ? MBEDTLS_SSL_VERIFY_NONE : MBEDTLS_SSL_VERIFY_REQUIRED);
  if (!options.certificate_pem.empty()) {
    TRY(settings.use_certificate(options.certificate_pem, options.key_pem));
  }
  const int code = mbedtls_ssl_conf_alpn_protocols(&settings.config,
                                                   options.http2 ? alpn_of_both : alpn_of_http1);
  if (code != 0) return tls_error("cannot configure ALPN", code);
  return std::shared_ptr<const TlsClientContext>(std::move(context));
}

}  // namespace coracle::http
