// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/primitives.h"

#if MBEDTLS_VERSION_MAJOR < 4
#include <mbedtls/ecdh.h>
#include <mbedtls/gcm.h>

namespace coracle::pki {
namespace {

struct Gcm {
  explicit Gcm(std::string_view key) {
    mbedtls_gcm_init(&context);
    const auto bits = static_cast<unsigned>(8 * key.size());
    ASSERT(mbedtls_gcm_setkey(&context, MBEDTLS_CIPHER_ID_AES, raw(key), bits) == 0);
  }
  ~Gcm() { mbedtls_gcm_free(&context); }
  Gcm(const Gcm&) = delete;
  Gcm& operator=(const Gcm&) = delete;
  mbedtls_gcm_context context;
};

}  // namespace

bool is_ecdsa_key(const mbedtls_pk_context& key) {
  return mbedtls_pk_can_do(&key, MBEDTLS_PK_ECDSA) != 0;
}

bool is_rsa_key(const mbedtls_pk_context& key) {
  return mbedtls_pk_can_do(&key, MBEDTLS_PK_RSA) != 0;
}

int generate_p256_key(mbedtls_pk_context& key, port::Random& random) {
  const int code = mbedtls_pk_setup(&key, mbedtls_pk_info_from_type(MBEDTLS_PK_ECKEY));
  if (code != 0) return code;
  return mbedtls_ecp_gen_key(MBEDTLS_ECP_DP_SECP256R1, mbedtls_pk_ec(key), fill_random, &random);
}

int decode_private_key(mbedtls_pk_context& key,
                       const std::string& pem,
                       [[maybe_unused]] port::Random& random) {
#if MBEDTLS_VERSION_MAJOR == 3
  return mbedtls_pk_parse_key(&key, raw(pem), pem.size() + 1, nullptr, 0, fill_random, &random);
#else
  return mbedtls_pk_parse_key(&key, raw(pem), pem.size() + 1, nullptr, 0);
#endif
}

int check_key_pair(const mbedtls_pk_context& public_key,
                   const mbedtls_pk_context& private_key,
                   [[maybe_unused]] port::Random& random) {
#if MBEDTLS_VERSION_MAJOR == 3
  return mbedtls_pk_check_pair(&public_key, &private_key, fill_random, &random);
#else
  return mbedtls_pk_check_pair(&public_key, &private_key);
#endif
}

int sign_sha256(mbedtls_pk_context& key,
                std::string_view digest,
                std::span<unsigned char> out,
                size_t& length,
                port::Random& random) {
#if MBEDTLS_VERSION_MAJOR == 3
  return mbedtls_pk_sign(&key, MBEDTLS_MD_SHA256, raw(digest), digest.size(), out.data(),
                         out.size(), &length, fill_random, &random);
#else
  ASSERT(out.size() >= MBEDTLS_PK_SIGNATURE_MAX_SIZE);
  return mbedtls_pk_sign(&key, MBEDTLS_MD_SHA256, raw(digest), digest.size(), out.data(), &length,
                         fill_random, &random);
#endif
}

int verify_rsa_pss(mbedtls_pk_context& key,
                   mbedtls_md_type_t hash,
                   std::span<const unsigned char> digest,
                   std::string_view signature) {
  const mbedtls_pk_rsassa_pss_options options{hash, MBEDTLS_RSA_SALT_LEN_ANY};
  return mbedtls_pk_verify_ext(MBEDTLS_PK_RSASSA_PSS, &options, &key, hash, digest.data(),
                               digest.size(), raw(signature), signature.size());
}

int agree_on_secret(const mbedtls_pk_context& own,
                    const mbedtls_pk_context& other,
                    std::span<unsigned char, 32> secret,
                    port::Random& random) {
  mbedtls_ecdh_context context;
  mbedtls_ecdh_init(&context);
  size_t length = 0;
  int code = mbedtls_ecdh_get_params(&context, mbedtls_pk_ec(own), MBEDTLS_ECDH_OURS);
  if (code == 0)
    code = mbedtls_ecdh_get_params(&context, mbedtls_pk_ec(other), MBEDTLS_ECDH_THEIRS);
  if (code == 0)
    code = mbedtls_ecdh_calc_secret(&context, &length, secret.data(), secret.size(), fill_random,
                                    &random);
  mbedtls_ecdh_free(&context);
  return code;
}

int derive_x25519_public_key(std::string_view private_key,
                             unsigned char* out,
                             port::Random& random) {
  mbedtls_ecp_group group;
  mbedtls_ecp_point point;
  mbedtls_mpi scalar;
  mbedtls_ecp_group_init(&group);
  mbedtls_ecp_point_init(&point);
  mbedtls_mpi_init(&scalar);
  size_t length = 0;
  int code = mbedtls_ecp_group_load(&group, MBEDTLS_ECP_DP_CURVE25519);
  if (code == 0) code = mbedtls_mpi_read_binary_le(&scalar, raw(private_key), private_key.size());
  if (code == 0) code = mbedtls_ecp_mul(&group, &point, &scalar, &group.G, fill_random, &random);
  if (code == 0)
    code = mbedtls_ecp_point_write_binary(&group, &point, MBEDTLS_ECP_PF_UNCOMPRESSED, &length, out,
                                          private_key.size());
  mbedtls_mpi_free(&scalar);
  mbedtls_ecp_point_free(&point);
  mbedtls_ecp_group_free(&group);
  return code;
}

int gcm_encrypt(const GcmParameters& parameters, std::string_view plain, unsigned char* out) {
  const auto& [key, nonce, data] = parameters;
  Gcm gcm(key);
  return mbedtls_gcm_crypt_and_tag(&gcm.context, MBEDTLS_GCM_ENCRYPT, plain.size(), raw(nonce),
                                   nonce.size(), raw(data), data.size(), raw(plain), out,
                                   kGcmTagBytes, out + plain.size());
}

int gcm_decrypt(const GcmParameters& parameters, std::string_view cipher, unsigned char* out) {
  const auto& [key, nonce, data] = parameters;
  Gcm gcm(key);
  const size_t size = cipher.size() - kGcmTagBytes;
  return mbedtls_gcm_auth_decrypt(&gcm.context, size, raw(nonce), nonce.size(), raw(data),
                                  data.size(), raw(cipher) + size, kGcmTagBytes, raw(cipher), out);
}

}  // namespace coracle::pki
#endif
