// SPDX-License-Identifier: GPL-2.0-or-later
// Certificate signing requests (PKCS #10, RFC 2986). Those of others may have EC or RSA keys.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "pki/certificate.h"

namespace coracle::pki {

// Kinds of alternative names (GeneralName, RFC 5280 4.2.1.6).
enum class NameKind : uint8_t { kEmail = 1, kDns = 2, kUri = 6, kAddress = 7 };

struct SigningRequest {
  std::string common_name;
  std::vector<std::string> organizations;
  std::string subject;            // DER, with all that it says
  std::string public_key;         // SubjectPublicKeyInfo
  std::string alternative_names;  // GeneralNames, DER; empty: none
  uint32_t name_kinds = 0;        // bits of NameKind

  bool names(NameKind kind) const { return (name_kinds >> static_cast<uint8_t>(kind) & 1) != 0; }
};

// Whoever made it has the private key: the signature is checked.
Result<SigningRequest> read_signing_request(std::string_view pem);

// PEM, with the names of `options`. Defined in certificate.cc, which encodes names.
Result<std::string> make_signing_request(const CertificateOptions& options,
                                         std::string_view key_pem,
                                         port::Random& random);

}  // namespace coracle::pki
