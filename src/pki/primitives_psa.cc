// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/primitives.h"

#if MBEDTLS_VERSION_MAJOR >= 4
#include <algorithm>

#include <mbedtls/platform_util.h>
#include <psa/crypto.h>

namespace coracle::pki {
namespace {

constexpr psa_key_type_t kSecpKeyPair = PSA_KEY_TYPE_ECC_KEY_PAIR(PSA_ECC_FAMILY_SECP_R1);

// An entry of the library's table of keys.
struct PsaKey {
  PsaKey(psa_key_type_t type, psa_key_usage_t usage, psa_algorithm_t algorithm) {
    psa_set_key_type(&attributes, type);
    psa_set_key_usage_flags(&attributes, usage);
    psa_set_key_algorithm(&attributes, algorithm);
  }
  ~PsaKey() { psa_destroy_key(id); }
  PsaKey(const PsaKey&) = delete;
  PsaKey& operator=(const PsaKey&) = delete;

  int load(std::string_view bytes) {
    return psa_import_key(&attributes, raw(bytes), bytes.size(), &id);
  }

  LibraryLock lock;
  psa_key_attributes_t attributes = psa_key_attributes_init();
  mbedtls_svc_key_id_t id = MBEDTLS_SVC_KEY_ID_INIT;
};

}  // namespace

bool is_ecdsa_key(const mbedtls_pk_context& key) {
  const psa_key_type_t type = mbedtls_pk_get_key_type(&key);
  return PSA_KEY_TYPE_IS_ECC(type) &&
         PSA_KEY_TYPE_ECC_GET_FAMILY(type) != PSA_ECC_FAMILY_MONTGOMERY;
}

bool is_rsa_key(const mbedtls_pk_context& key) {
  return PSA_KEY_TYPE_IS_RSA(mbedtls_pk_get_key_type(&key));
}

// psa_generate_key() would not use `random`. The import refuses a number that is not below the
// order of the curve, which is one in 2^32.
int generate_p256_key(mbedtls_pk_context& key, port::Random& random) {
  constexpr int kAttemptsMax = 8;
  PsaKey generated(kSecpKeyPair, PSA_KEY_USAGE_EXPORT, PSA_ALG_NONE);
  char scalar[32];
  int code = PSA_ERROR_INVALID_ARGUMENT;
  for (int i = 0; i < kAttemptsMax && code == PSA_ERROR_INVALID_ARGUMENT; ++i) {
    random.fill(scalar, sizeof scalar);
    code = generated.load({scalar, sizeof scalar});
  }
  mbedtls_platform_zeroize(scalar, sizeof scalar);
  return code != 0 ? code : mbedtls_pk_copy_from_psa(generated.id, &key);
}

int decode_private_key(mbedtls_pk_context& key, const std::string& pem, port::Random& /*random*/) {
  return mbedtls_pk_parse_key(&key, raw(pem), pem.size() + 1, nullptr, 0);
}

// The public key is recomputed, since the one that is stored beside a private key proves nothing.
int check_key_pair(const mbedtls_pk_context& public_key,
                   const mbedtls_pk_context& private_key,
                   port::Random& /*random*/) {
  PsaKey copy(mbedtls_pk_get_key_type(&private_key), PSA_KEY_USAGE_EXPORT, PSA_ALG_NONE);
  unsigned char stated[PSA_EXPORT_PUBLIC_KEY_MAX_SIZE];
  unsigned char computed[sizeof stated];
  size_t stated_size = 0;
  size_t computed_size = 0;
  int code = mbedtls_pk_import_into_psa(&private_key, &copy.attributes, &copy.id);
  if (code == 0) code = psa_export_public_key(copy.id, computed, sizeof computed, &computed_size);
  if (code == 0)
    code = mbedtls_pk_write_pubkey_psa(&public_key, stated, sizeof stated, &stated_size);
  if (code != 0) return code;
  const bool matches = std::equal(stated, stated + stated_size, computed, computed + computed_size);
  return matches ? 0 : PSA_ERROR_INVALID_ARGUMENT;
}

int sign_sha256(mbedtls_pk_context& key,
                std::string_view digest,
                std::span<unsigned char> out,
                size_t& length,
                port::Random& /*random*/) {
  return mbedtls_pk_sign(&key, MBEDTLS_MD_SHA256, raw(digest), digest.size(), out.data(),
                         out.size(), &length);
}

int verify_rsa_pss(mbedtls_pk_context& key,
                   mbedtls_md_type_t hash,
                   std::span<const unsigned char> digest,
                   std::string_view signature) {
  return mbedtls_pk_verify_ext(MBEDTLS_PK_SIGALG_RSA_PSS, &key, hash, digest.data(), digest.size(),
                               raw(signature), signature.size());
}

int agree_on_secret(const mbedtls_pk_context& own,
                    const mbedtls_pk_context& other,
                    std::span<unsigned char, 32> secret,
                    port::Random& /*random*/) {
  PsaKey key(kSecpKeyPair, PSA_KEY_USAGE_DERIVE, PSA_ALG_ECDH);
  unsigned char point[PSA_KEY_EXPORT_ECC_PUBLIC_KEY_MAX_SIZE(256)];
  size_t length = 0;
  int code = mbedtls_pk_import_into_psa(&own, &key.attributes, &key.id);
  if (code == 0) code = mbedtls_pk_write_pubkey_psa(&other, point, sizeof point, &length);
  if (code != 0) return code;
  return psa_raw_key_agreement(PSA_ALG_ECDH, key.id, point, length, secret.data(), secret.size(),
                               &length);
}

int derive_x25519_public_key(std::string_view private_key,
                             unsigned char* out,
                             port::Random& /*random*/) {
  PsaKey key(PSA_KEY_TYPE_ECC_KEY_PAIR(PSA_ECC_FAMILY_MONTGOMERY), 0, PSA_ALG_NONE);
  size_t length = 0;
  const int code = key.load(private_key);
  return code != 0 ? code : psa_export_public_key(key.id, out, private_key.size(), &length);
}

int gcm_encrypt(const GcmParameters& parameters, std::string_view plain, unsigned char* out) {
  const auto& [bytes, nonce, data] = parameters;
  PsaKey key(PSA_KEY_TYPE_AES, PSA_KEY_USAGE_ENCRYPT, PSA_ALG_GCM);
  ASSERT(key.load(bytes) == 0);
  size_t length = 0;
  return psa_aead_encrypt(key.id, PSA_ALG_GCM, raw(nonce), nonce.size(), raw(data), data.size(),
                          raw(plain), plain.size(), out, plain.size() + kGcmTagBytes, &length);
}

int gcm_decrypt(const GcmParameters& parameters, std::string_view cipher, unsigned char* out) {
  const auto& [bytes, nonce, data] = parameters;
  PsaKey key(PSA_KEY_TYPE_AES, PSA_KEY_USAGE_DECRYPT, PSA_ALG_GCM);
  ASSERT(key.load(bytes) == 0);
  size_t length = 0;
  return psa_aead_decrypt(key.id, PSA_ALG_GCM, raw(nonce), nonce.size(), raw(data), data.size(),
                          raw(cipher), cipher.size(), out, cipher.size() - kGcmTagBytes, &length);
}

}  // namespace coracle::pki
#endif
