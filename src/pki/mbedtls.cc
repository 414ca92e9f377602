// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/mbedtls.h"

#include <cstdio>

#include <mbedtls/error.h>

#include "base/bytes.h"
#include "pki/digest.h"
#include "pki/primitives.h"

namespace coracle::pki {

std::string error_text(int code) {
#if MBEDTLS_VERSION_MAJOR >= 4  // mbedtls_strerror() does not know PSA's codes
  if (code == PSA_ERROR_INVALID_ARGUMENT) return "invalid input data";
  if (code == PSA_ERROR_INVALID_SIGNATURE) return "invalid signature";
  if (code == PSA_ERROR_NOT_SUPPORTED) return "the algorithm or key size is not supported";
  if (code == PSA_ERROR_BUFFER_TOO_SMALL) return "the data is too large";
#endif
  char text[200];
#ifdef MBEDTLS_ERROR_C
  mbedtls_strerror(code, text, sizeof text);
#else
  static_cast<void>(std::snprintf(text, sizeof text,
                                  "mbedTLS, built without error texts, returned -0x%04X",
                                  static_cast<unsigned>(-code)));
#endif
  return text;
}

Error mbedtls_error(std::string_view what, int code) {
  if (code == MBEDTLS_ERR_X509_INVALID_FORMAT || code == MBEDTLS_ERR_PK_KEY_INVALID_FORMAT)
    return fail(Code::kInternal, join({what, ": the data is not valid PEM or DER"}));
  return fail(Code::kInternal, join({what, ": ", error_text(code)}));
}

int fill_random(void* random, unsigned char* out, size_t bytes) {
  static_cast<port::Random*>(random)->fill(reinterpret_cast<char*>(out), bytes);
  return 0;
}

Result<> parse_private_key(Key& key, std::string_view pem, port::Random& random) {
  const int code = decode_private_key(key.pk, std::string(pem), random);
  if (code != 0) return mbedtls_error("cannot parse the private key", code);
  if (!is_ecdsa_key(key.pk) || mbedtls_pk_get_bitlen(&key.pk) != 256) {
    return fail(Code::kInternal, "cannot parse the private key: not an EC P-256 key");
  }
  return {};
}

Result<> parse_public_key(Key& key, std::string_view pem) {
  const std::string text(pem);
  const int code = mbedtls_pk_parse_public_key(&key.pk, raw(text), text.size() + 1);
  if (code != 0) return fail(Code::kBadRequest, "not a public key in PEM form");
  if (!is_ecdsa_key(key.pk) || mbedtls_pk_get_bitlen(&key.pk) != 256)
    return fail(Code::kBadRequest, "not an EC P-256 key");
  return {};
}

Result<> parse_certificates(Chain& chain, std::string_view pem) {
  const std::string text(pem);
  const int code = mbedtls_x509_crt_parse(&chain.crt, raw(text), text.size() + 1);
  if (code < 0) return mbedtls_error("cannot parse the certificate", code);
  if (code > 0)
    return fail(Code::kInternal, "cannot parse the certificate: a part of the chain is malformed");
  return {};
}

Result<std::string> sign(Key& key, std::string_view message, port::Random& random) {
  const std::string digest = sha256(message);
  unsigned char out[MBEDTLS_PK_SIGNATURE_MAX_SIZE];
  size_t length = 0;
  const int code = sign_sha256(key.pk, digest, out, length, random);
  if (code != 0) return mbedtls_error("sign", code);
  return std::string(reinterpret_cast<const char*>(out), length);
}

Result<std::string> public_key_der(Key& key) {
  unsigned char out[256];
  const int length = mbedtls_pk_write_pubkey_der(&key.pk, out, sizeof out);  // fills from the end
  if (length < 0) return mbedtls_error("cannot encode the public key", length);
  const size_t bytes = static_cast<size_t>(length);
  return std::string(reinterpret_cast<const char*>(out) + sizeof out - bytes, bytes);
}

std::string pem(std::string_view label, std::string_view der) {
  constexpr size_t kLine = 64;
  const std::string text = base64(der);
  std::string out = join({"-----BEGIN ", label, "-----\n"});
  for (size_t at = 0; at < text.size(); at += kLine) {
    out.append(text, at, kLine) += '\n';
  }
  return out += join({"-----END ", label, "-----\n"});
}

}  // namespace coracle::pki
