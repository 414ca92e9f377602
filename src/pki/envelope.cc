// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/envelope.h"

#include <mbedtls/ecdh.h>

#include "base/bytes.h"
#include "pki/certificate.h"
#include "pki/digest.h"
#include "pki/mbedtls.h"
#include "pki/seal.h"

namespace coracle::pki {
namespace {

constexpr std::string_view kLabel = "coracle envelope 1";

Result<std::string> shared_key(std::string_view key_pem,
                               std::string_view public_key,
                               port::Random& random) {
  Key own;
  Key other;
  TRY(parse_private_key(own, key_pem, random));
  TRY(parse_public_key(other, public_key));
  mbedtls_ecdh_context context;
  mbedtls_ecdh_init(&context);
  unsigned char secret[32];
  size_t length = 0;
  int code = mbedtls_ecdh_get_params(&context, mbedtls_pk_ec(own.pk), MBEDTLS_ECDH_OURS);
  if (code == 0)
    code = mbedtls_ecdh_get_params(&context, mbedtls_pk_ec(other.pk), MBEDTLS_ECDH_THEIRS);
  if (code == 0)
    code = mbedtls_ecdh_calc_secret(&context, &length, secret, sizeof secret, fill_random, &random);
  mbedtls_ecdh_free(&context);
  if (code != 0) return mbedtls_error("ECDH key agreement failed", code);
  return sha256(join({kLabel, {reinterpret_cast<const char*>(secret), length}}));
}

}  // namespace

Result<std::string> encrypt_to(std::string_view public_key,
                               std::string_view plain,
                               port::Random& random) {
  const std::string ephemeral = TRY(make_key(random));
  const std::string sender = TRY(public_key_pem(ephemeral, random));
  const std::string key = TRY(shared_key(ephemeral, public_key, random));
  return join({base64(sender), ".", base64(seal(key, sender, plain, random))});
}

Result<std::string> decrypt_with(std::string_view key_pem,
                                 std::string_view envelope,
                                 port::Random& random) {
  const std::vector<std::string_view> parts = split(envelope, '.');
  const auto sender = from_base64(parts.size() == 2 ? parts[0] : "");
  const auto sealed = from_base64(parts.size() == 2 ? parts[1] : "");
  if (!sender || !sealed || sender->empty())
    return fail(Code::kCorrupt, "malformed encrypted key envelope");
  const std::string key = TRY(shared_key(key_pem, *sender, random));
  return unseal(key, *sender, *sealed);
}

}  // namespace coracle::pki
