// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/ca_bundle.h"

#include <optional>
#include <string>

#include "base/bytes.h"
#include "http/tls/critical_extensions.h"
#include "http/tls/tls_errors.h"
#include "http/tls/tls_mbed.h"

namespace coracle::http {
namespace {

constexpr size_t kSystemBundleBytesMax = 4 * 1024 * 1024;
constexpr std::string_view kPemBegin = "-----BEGIN CERTIFICATE-----";
constexpr std::string_view kPemEnd = "-----END CERTIFICATE-----";

// Takes the next certificate off `pem`. Its DER is empty if the text is not base64.
std::optional<std::string> next_certificate(std::string_view& pem) {
  for (size_t at = pem.find(kPemBegin); at != std::string_view::npos; at = pem.find(kPemBegin)) {
    pem.remove_prefix(at + kPemBegin.size());
    std::string body(pem.substr(0, pem.find("-----")));
    if (!pem.substr(body.size()).starts_with(kPemEnd)) continue;
    std::erase_if(body, [](char c) { return c == '\n' || c == '\r' || c == ' ' || c == '\t'; });
    return from_base64(body).value_or("");
  }
  return std::nullopt;
}

int add_certificate(std::string_view der, mbedtls_x509_crt& anchors) {
  if (der.empty()) return MBEDTLS_ERR_X509_INVALID_FORMAT;
  return parse_tolerantly(der, anchors);
}

// Names are compared byte for byte, as in Go.
bool names_an_issuer(std::string_view der, const mbedtls_x509_crt& chain) {
  for (const auto* each = &chain; each != nullptr; each = each->next) {
    if (der.find(view(each->issuer_raw)) != std::string_view::npos) return true;
  }
  return false;
}

std::string read_bundle(const SystemCas& system_cas) {
  for (const std::string& path : system_cas.bundles) {
    Result<std::string> bundle = system_cas.disk->read_file(path, kSystemBundleBytesMax);
    if (bundle && !bundle->empty()) return std::move(*bundle);
  }
  return {};
}

}  // namespace

Result<> load_ca_bundle(std::string_view pem, mbedtls_x509_crt& anchors) {
  if (pem.find(kPemBegin) == std::string_view::npos && add_certificate(pem, anchors) == 0)
    return {};
  int failure = MBEDTLS_ERR_X509_INVALID_FORMAT;
  bool loaded = false;
  while (const std::optional<std::string> der = next_certificate(pem)) {
    const int code = add_certificate(*der, anchors);
    if (code == 0) loaded = true;
    if (code != 0) failure = code;
  }
  if (!loaded) return tls_error("cannot load any CA certificate", failure);
  return {};
}

bool load_issuers(const SystemCas& system_cas,
                  const mbedtls_x509_crt& chain,
                  mbedtls_x509_crt& anchors) {
  const std::string bundle = read_bundle(system_cas);
  std::string_view pem = bundle;
  bool loaded = false;
  while (const std::optional<std::string> der = next_certificate(pem)) {
    if (names_an_issuer(*der, chain) && add_certificate(*der, anchors) == 0) loaded = true;
  }
  return loaded;
}

bool bundle_contains(const mbedtls_x509_crt& anchors, const mbedtls_x509_crt& certificate) {
  for (const auto* each = &anchors; each != nullptr; each = each->next) {
    if (view(each->raw) == view(certificate.raw)) return true;
  }
  return false;
}

}  // namespace coracle::http
