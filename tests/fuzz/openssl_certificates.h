// SPDX-License-Identifier: GPL-2.0-or-later
// Certificates from OpenSSL, which also judges them.
#pragma once

#include <string>
#include <string_view>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/assert.h"
#include "base/ip.h"
#include "base/owned.h"

namespace coracle {

using Certificate = Owned<X509, X509_free>;

inline const unsigned char* as_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

inline std::string der(int tag, std::string_view content) {
  ASSERT(content.size() <= UINT16_MAX);
  std::string out(1, static_cast<char>(tag));
  if (content.size() > 127) out += content.size() > 255 ? '\x82' : '\x81';
  if (content.size() > 255) out += static_cast<char>(content.size() >> 8);
  return out.append(1, static_cast<char>(content.size())).append(content);
}

// Unsigned, and valid from 1970 to 2100.
inline Certificate make_certificate(const char* subject, const char* issuer, EVP_PKEY* key) {
  Certificate made(X509_new());
  X509_set_version(made.get(), 2);
  ASN1_INTEGER_set(X509_get_serialNumber(made.get()), 1);
  ASN1_TIME_set_string(X509_getm_notBefore(made.get()), "700101000000Z");
  ASN1_TIME_set_string(X509_getm_notAfter(made.get()), "21000101000000Z");
  X509_NAME_add_entry_by_txt(X509_get_subject_name(made.get()), "O", MBSTRING_ASC,
                             as_bytes(subject), -1, -1, 0);
  X509_NAME_add_entry_by_txt(X509_get_issuer_name(made.get()), "O", MBSTRING_ASC, as_bytes(issuer),
                             -1, -1, 0);
  if (key != nullptr) X509_set_pubkey(made.get(), key);
  return made;
}

inline void add_extension(X509& certificate, int nid, bool is_critical, std::string_view value) {
  const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> octets(ASN1_OCTET_STRING_new());
  ASN1_OCTET_STRING_set(octets.get(), as_bytes(value), static_cast<int>(value.size()));
  const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
      X509_EXTENSION_create_by_NID(nullptr, nid, is_critical ? 1 : 0, octets.get()));
  ASSERT(X509_add_ext(&certificate, extension.get(), -1) == 1);
}

inline void add_server_name(X509& certificate, std::string_view name) {
  const std::optional<Ip> address = parse_ip(name);
  add_extension(certificate, NID_subject_alt_name, false,
                der(0x30, address ? der(0x87, address->bytes()) : der(0x82, name)));
}

inline constexpr const char* kServerNames[] = {"example.com",    "a.example.com", "b.A.Example.COM",
                                               "badexample.com", "gw1",           "192.0.2.1",
                                               "10.1.2.3",       "2001:db8::1"};

}  // namespace coracle
