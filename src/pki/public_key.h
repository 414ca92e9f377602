// SPDX-License-Identifier: GPL-2.0-or-later
// The public keys of others, and the signatures that they verify: RSA, and ECDSA on NIST's curves.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace coracle::pki {

struct PublicKey {
  std::string der;  // SubjectPublicKeyInfo
  bool is_rsa = false;
  size_t bits = 0;

  friend bool operator==(const PublicKey&, const PublicKey&) = default;
};

// These refuse other types of keys, and RSA below 2,048 bits. Numbers are big-endian.
Result<PublicKey> public_key_from_der(std::string der);
Result<std::vector<PublicKey>> public_keys_from_pem(std::string_view text);  // at least one
Result<PublicKey> rsa_public_key(std::string_view modulus, std::string_view exponent);
Result<PublicKey> ec_public_key(std::string_view curve, std::string_view x, std::string_view y);

struct SignatureScheme {
  size_t sha_bits = 256;  // or 384 or 512
  bool is_pss = false;    // RSA's padding is otherwise that of PKCS #1 v1.5
};

// An ECDSA signature is in DER.
bool verify_signature(const PublicKey& key,
                      SignatureScheme scheme,
                      std::string_view message,
                      std::string_view signature);

}  // namespace coracle::pki
