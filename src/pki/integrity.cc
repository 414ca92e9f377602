// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/integrity.h"

#include <mbedtls/asn1.h>

#include "base/bytes.h"
#include "pki/digest.h"
#include "pki/passed_checks.h"
#include "pki/primitives.h"

namespace coracle::pki {
namespace {

bool verifies(mbedtls_pk_context& key, std::string_view message, std::string_view signature) {
  const std::string digest = sha256(message);
  return mbedtls_pk_verify(&key, MBEDTLS_MD_SHA256, raw(digest), digest.size(), raw(signature),
                           signature.size()) == 0;
}

// The signature follows the signed part and the algorithm. mbedTLS 3.6 keeps its own copy private.
std::string_view signature_of(const mbedtls_x509_crt& crt) {
  unsigned char* at = crt.tbs.p + crt.tbs.len;
  const unsigned char* end = crt.raw.p + crt.raw.len;
  size_t length = 0;
  if (mbedtls_asn1_get_tag(&at, end, &length, MBEDTLS_ASN1_CONSTRUCTED | MBEDTLS_ASN1_SEQUENCE) !=
      0)
    return {};
  at += length;
  if (mbedtls_asn1_get_bitstring_null(&at, end, &length) != 0) return {};
  return {reinterpret_cast<const char*>(at), length};
}

}  // namespace

Result<> check_key(std::string_view key_pem, port::Random& random) {
  const CostlyCheck costly(CostlyCheck::Kind::kKey, key_pem);
  if (costly.passed_before()) return {};
  Key key;
  TRY(parse_private_key(key, key_pem, random));
  if (check_key_pair(key.pk, key.pk, random) != 0)
    return fail(Code::kCorrupt, "the private key does not match its public key");
  costly.record_pass();
  return {};
}

Result<> check_signature(std::string_view certificate_pem, std::string_view issuer_pem) {
  const CostlyCheck costly(CostlyCheck::Kind::kSignature, certificate_pem, issuer_pem);
  if (costly.passed_before()) return {};
  Chain chain;
  Chain issuer;
  TRY(parse_certificates(chain, certificate_pem));
  TRY(parse_certificates(issuer, issuer_pem));
  if (!verifies(issuer.crt.pk, view(chain.crt.tbs), signature_of(chain.crt)))
    return fail(Code::kCorrupt, "the certificate has an invalid signature");
  costly.record_pass();
  return {};
}

Result<std::string> serial_number(std::string_view certificate_pem) {
  Chain chain;
  TRY(parse_certificates(chain, certificate_pem));
  return hex(view(chain.crt.serial));
}

}  // namespace coracle::pki
