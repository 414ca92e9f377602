// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/critical_extensions.h"

#include <algorithm>

#include "http/tls/name_constraints.h"
#include "http/tls/tls_mbed.h"

namespace coracle::http {
namespace {

// certificatePolicies, policyMappings, policyConstraints and inhibitAnyPolicy
constexpr std::string_view kPolicyOids[] = {"\x55\x1d\x20", "\x55\x1d\x21", "\x55\x1d\x24",
                                            "\x55\x1d\x36"};

thread_local bool is_handshake_tolerant = false;

// NOLINTNEXTLINE(readability-function-size): mbedTLS defines the parameters.
int accept_extension(void* /*context*/,
                     const mbedtls_x509_crt* /*certificate*/,
                     const mbedtls_x509_buf* oid,
                     int /*critical*/,
                     const unsigned char* /*begin*/,
                     const unsigned char* /*end*/) {
  return is_name_constraints(*oid) || std::ranges::count(kPolicyOids, view(*oid)) > 0
             ? 0
             : MBEDTLS_ERR_X509_FEATURE_UNAVAILABLE;
}

}  // namespace

int parse_tolerantly(std::string_view der, mbedtls_x509_crt& chain) {
  return mbedtls_x509_crt_parse_der_with_ext_cb(&chain, raw(der), der.size(), 1, accept_extension,
                                                nullptr);
}

TolerantHandshake::TolerantHandshake(bool is_client) {
  is_handshake_tolerant = is_client;
}

TolerantHandshake::~TolerantHandshake() {
  is_handshake_tolerant = false;
}

}  // namespace coracle::http

// A handshake takes no callback for extensions, so the function that it calls is replaced. In a
// static link the linker's option --wrap does that.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" int __wrap_mbedtls_x509_crt_parse_der(mbedtls_x509_crt* chain,
                                                 const unsigned char* buf,
                                                 size_t buflen) {
  namespace http = coracle::http;
  return mbedtls_x509_crt_parse_der_with_ext_cb(
      chain, buf, buflen, 1, http::is_handshake_tolerant ? http::accept_extension : nullptr,
      nullptr);
}

// The dynamic linker prefers this definition to that of libmbedx509.
extern "C" [[gnu::weak, gnu::used, gnu::visibility("default")]] int mbedtls_x509_crt_parse_der(
    mbedtls_x509_crt* chain, const unsigned char* buf, size_t buflen) {
  return __wrap_mbedtls_x509_crt_parse_der(chain, buf, buflen);
}
