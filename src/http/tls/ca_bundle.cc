// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/ca_bundle.h"

#include <optional>
#include <string>

#include "base/bytes.h"
#include "http/tls/name_constraints.h"
#include "http/tls/tls_errors.h"
#include "http/tls/tls_mbed.h"

namespace coracle::http {
namespace {

constexpr std::string_view kPemBegin = "-----BEGIN CERTIFICATE-----";
constexpr std::string_view kPemEnd = "-----END CERTIFICATE-----";

// NOLINTNEXTLINE(readability-function-size): mbedTLS defines the parameters.
int accept_name_constraints(void* /*context*/,
                            const mbedtls_x509_crt* /*certificate*/,
                            const mbedtls_x509_buf* oid,
                            int /*critical*/,
                            const unsigned char* /*begin*/,
                            const unsigned char* /*end*/) {
  return is_name_constraints(*oid)
             ? 0
             : MBEDTLS_ERR_X509_INVALID_EXTENSIONS + MBEDTLS_ERR_ASN1_UNEXPECTED_TAG;
}

int add_certificate(std::string_view pem_body, mbedtls_x509_crt& anchors) {
  std::string text(pem_body);
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r' || c == ' ' || c == '\t'; });
  const std::optional<std::string> der = from_base64(text);
  if (!der) return MBEDTLS_ERR_X509_INVALID_FORMAT;
  return mbedtls_x509_crt_parse_der_with_ext_cb(&anchors, raw(*der), der->size(), 1,
                                                accept_name_constraints, nullptr);
}

}  // namespace

Result<> load_ca_bundle(std::string_view pem, mbedtls_x509_crt& anchors) {
  if (pem.find(kPemBegin) == std::string_view::npos &&
      mbedtls_x509_crt_parse_der(&anchors, raw(pem), pem.size()) == 0)
    return {};
  int failure = MBEDTLS_ERR_X509_INVALID_FORMAT;
  bool loaded = false;
  for (size_t at = pem.find(kPemBegin); at != std::string_view::npos; at = pem.find(kPemBegin)) {
    pem.remove_prefix(at + kPemBegin.size());
    const std::string_view body = pem.substr(0, pem.find("-----"));
    if (!pem.substr(body.size()).starts_with(kPemEnd)) continue;
    const int code = add_certificate(body, anchors);
    if (code == 0) loaded = true;
    if (code != 0) failure = code;
  }
  if (!loaded) return tls_error("cannot load any CA certificate", failure);
  return {};
}

bool bundle_contains(const mbedtls_x509_crt& anchors, const mbedtls_x509_crt& certificate) {
  for (const auto* each = &anchors; each != nullptr; each = each->next) {
    if (view(each->raw) == view(certificate.raw)) return true;
  }
  return false;
}

}  // namespace coracle::http
