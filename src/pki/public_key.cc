// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/public_key.h"

#include <mbedtls/md.h>

#include "base/bytes.h"
#include "pki/der.h"
#include "pki/mbedtls.h"
#include "pki/primitives.h"

namespace coracle::pki {

namespace {

std::string oid_element(std::string_view in_hex) {
  return der::element(der::kOid, from_hex(in_hex).value_or(""));
}

Error unsupported_public_key() {
  return fail(Code::kBadRequest,
              "unsupported or damaged public key: use ECDSA with P-256, P-384 or P-521, or RSA "
              "with at least 2048 bits; Ed25519 is not supported");
}

}  // namespace

Result<PublicKey> public_key_from_der(std::string der) {
  Key key;
  if (mbedtls_pk_parse_public_key(&key.pk, raw(der), der.size()) != 0)
    return unsupported_public_key();
  const bool is_rsa = is_rsa_key(key.pk);
  const size_t bits = mbedtls_pk_get_bitlen(&key.pk);
  if (is_rsa ? bits < 2048 : !is_ecdsa_key(key.pk) || bits < 256) return unsupported_public_key();
  return PublicKey{std::move(der), is_rsa, bits};
}

Result<std::vector<PublicKey>> public_keys_from_pem(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN PUBLIC KEY-----";
  constexpr std::string_view kEnd = "-----END PUBLIC KEY-----";
  std::vector<PublicKey> keys;
  for (text = trim(text); keys.empty() || !text.empty();) {
    const size_t end = text.find(kEnd, kBegin.size());
    if (!text.starts_with(kBegin) || end == text.npos)
      return fail(Code::kBadRequest, "expected only PEM blocks of the type PUBLIC KEY");
    std::string body(text.substr(kBegin.size(), end - kBegin.size()));
    std::erase_if(body, [](char c) { return c == '\n' || c == '\r' || c == ' ' || c == '\t'; });
    keys.push_back(TRY(public_key_from_der(from_base64(body).value_or(""))));
    text = trim(text.substr(end + kEnd.size()));
  }
  return keys;
}

// A long exponent would make each verification as slow as signing.
Result<PublicKey> rsa_public_key(std::string_view modulus, std::string_view exponent) {
  if (modulus.empty() || modulus.size() > 1025 || exponent.empty() || exponent.size() > 8)
    return unsupported_public_key();
  constexpr uint8_t kNullTag = 5;
  const std::string algorithm =
      der::sequence({oid_element("2a864886f70d010101"), der::element(kNullTag, {})});
  const std::string numbers = der::sequence({der::integer(modulus), der::integer(exponent)});
  return public_key_from_der(der::sequence({algorithm, der::bit_string(numbers)}));
}

Result<PublicKey> ec_public_key(std::string_view curve, std::string_view x, std::string_view y) {
  const std::string_view oid = curve == "P-256"   ? "2a8648ce3d030107"
                               : curve == "P-384" ? "2b81040022"
                               : curve == "P-521" ? "2b81040023"
                                                  : "";
  if (oid.empty() || x.size() != y.size() || x.size() > 66) return unsupported_public_key();
  const std::string algorithm = der::sequence({oid_element("2a8648ce3d0201"), oid_element(oid)});
  return public_key_from_der(der::sequence({algorithm, der::bit_string(join({"\4", x, y}))}));
}

bool verify_signature(const PublicKey& key,
                      SignatureScheme scheme,
                      std::string_view message,
                      std::string_view signature) {
  const mbedtls_md_type_t hash = scheme.sha_bits == 512   ? MBEDTLS_MD_SHA512
                                 : scheme.sha_bits == 384 ? MBEDTLS_MD_SHA384
                                                          : MBEDTLS_MD_SHA256;
  const mbedtls_md_info_t* const info = mbedtls_md_info_from_type(hash);
  Key parsed;
  unsigned char digest[MBEDTLS_MD_MAX_SIZE];
  if (signature.empty() ||
      mbedtls_pk_parse_public_key(&parsed.pk, raw(key.der), key.der.size()) != 0 ||
      mbedtls_md(info, raw(message), message.size(), digest) != 0)
    return false;
  const size_t size = mbedtls_md_get_size(info);
  if (scheme.is_pss) return verify_rsa_pss(parsed.pk, hash, {digest, size}, signature) == 0;
  return mbedtls_pk_verify(&parsed.pk, hash, digest, size, raw(signature), signature.size()) == 0;
}

}  // namespace coracle::pki
