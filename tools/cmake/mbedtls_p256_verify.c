// SPDX-License-Identifier: GPL-2.0-or-later
// Verifies P-256 signatures with p256-m, which comes with mbedTLS and is much faster on 32-bit ARM.
// Private keys stay with the main implementation, which also blinds them.
#include <mbedtls/ecdsa.h>
#include <mbedtls/psa_util.h>
#include <p256-m.h>

// pk_wrap.c calls this in place of mbedtls_ecdsa_read_signature(), which still gets other curves
// and malformed input.
int read_signature_with_p256m(mbedtls_ecdsa_context* key,
                              const unsigned char* hash,
                              size_t hash_size,
                              const unsigned char* der,
                              size_t der_size) {
  unsigned char signature[64];
  unsigned char point[1 + 64];
  size_t size = 0;
  if (mbedtls_ecp_keypair_get_group_id(key) != MBEDTLS_ECP_DP_SECP256R1 || hash_size != 32 ||
      mbedtls_ecdsa_der_to_raw(256, der, der_size, signature, sizeof signature, &size) != 0 ||
      mbedtls_ecp_write_public_key(key, MBEDTLS_ECP_PF_UNCOMPRESSED, &size, point, sizeof point) !=
          0 ||
      size != sizeof point || der[1] + 2u != der_size)
    return mbedtls_ecdsa_read_signature(key, hash, hash_size, der, der_size);
  const int result = p256_ecdsa_verify(signature, point + 1, hash, hash_size);
  return result == P256_SUCCESS ? 0 : MBEDTLS_ERR_ECP_VERIFY_FAILED;
}
