// SPDX-License-Identifier: GPL-2.0-or-later
// Any bytes as a CA's name constraints. Where OpenSSL reads them, we never permit a name that it
// finds outside them.
#include "http/tls/name_constraints.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "tests/fuzz/openssl_certificates.h"

namespace coracle {
namespace {

using Constraints = Owned<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free>;

bool we_permit(std::string_view value, std::string_view name) {
  std::string extensions =
      der(0x30, der(0x30, der(0x06, "\x55\x1d\x1e") + der(0x01, "\xff") + der(0x04, value)));
  std::vector<unsigned char> exact(extensions.begin(), extensions.end());  // without spare bytes
  mbedtls_x509_crt ca{};
  ca.v3_ext.p = exact.data();
  ca.v3_ext.len = exact.size();
  return http::permits_server_name(ca, name);
}

std::vector<Certificate> make_leaves() {
  std::vector<Certificate> leaves;
  const Owned<EVP_PKEY, EVP_PKEY_free> key(EVP_EC_gen("P-256"));
  for (const char* name : kServerNames) {
    X509& leaf = *leaves.emplace_back(make_certificate("leaf", "ca", key.get()));
    add_server_name(leaf, name);
    ASSERT(X509_sign(&leaf, key.get(), EVP_sha256()) > 0 && X509_check_purpose(&leaf, -1, 0) == 1);
  }
  return leaves;
}

void check(std::string_view value) {
  static const std::vector<Certificate> kLeaves = make_leaves();
  if (value.size() > 8192) return;
  const unsigned char* at = as_bytes(value);
  const Constraints constraints(reinterpret_cast<NAME_CONSTRAINTS*>(ASN1_item_d2i(
      nullptr, &at, static_cast<long>(value.size()), ASN1_ITEM_rptr(NAME_CONSTRAINTS))));
  for (size_t i = 0; i < kLeaves.size(); ++i) {
    if (!we_permit(value, kServerNames[i]) || !constraints) continue;
    const int verdict = NAME_CONSTRAINTS_check(kLeaves[i].get(), constraints.get());
    ASSERT(verdict != X509_V_ERR_PERMITTED_VIOLATION && verdict != X509_V_ERR_EXCLUDED_VIOLATION);
  }
}

}  // namespace
}  // namespace coracle

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  coracle::check(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
