// SPDX-License-Identifier: GPL-2.0-or-later
// The operations whose interface mbedTLS 4 replaced by PSA's. primitives_psa.cc has them for that
// version, and primitives_legacy.cc for 2.28 and 3.6. An int is 0 or an error code of mbedTLS.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "pki/mbedtls.h"

namespace coracle::pki {

inline constexpr size_t kGcmTagBytes = 16;

bool is_ecdsa_key(const mbedtls_pk_context& key);
bool is_rsa_key(const mbedtls_pk_context& key);
int generate_p256_key(mbedtls_pk_context& key, port::Random& random);
int decode_private_key(mbedtls_pk_context& key, const std::string& pem, port::Random& random);
int check_key_pair(const mbedtls_pk_context& public_key,
                   const mbedtls_pk_context& private_key,
                   port::Random& random);
int sign_sha256(mbedtls_pk_context& key,
                std::string_view digest,
                std::span<unsigned char> out,
                size_t& length,
                port::Random& random);
// With MGF1 of the same hash, and a salt of any length.
int verify_rsa_pss(mbedtls_pk_context& key,
                   mbedtls_md_type_t hash,
                   std::span<const unsigned char> digest,
                   std::string_view signature);
// ECDH of two P-256 keys.
int agree_on_secret(const mbedtls_pk_context& own,
                    const mbedtls_pk_context& other,
                    std::span<unsigned char, 32> secret,
                    port::Random& random);
// Both keys have 32 bytes.
int derive_x25519_public_key(std::string_view private_key,
                             unsigned char* out,
                             port::Random& random);

struct GcmParameters {
  std::string_view key;  // of AES
  std::string_view nonce;
  std::string_view associated_data;
};
// The ciphertext ends with the tag, so it is kGcmTagBytes longer than the plaintext. `out` may be
// the start of the input.
int gcm_encrypt(const GcmParameters& parameters, std::string_view plain, unsigned char* out);
int gcm_decrypt(const GcmParameters& parameters, std::string_view cipher, unsigned char* out);

}  // namespace coracle::pki
