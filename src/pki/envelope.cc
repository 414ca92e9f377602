// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/envelope.h"

#include "base/bytes.h"
#include "pki/certificate.h"
#include "pki/digest.h"
#include "pki/primitives.h"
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
  unsigned char secret[32];
  const int code = agree_on_secret(own.pk, other.pk, secret, random);
  if (code != 0) return mbedtls_error("ECDH key agreement failed", code);
  return sha256(join({kLabel, {reinterpret_cast<const char*>(secret), sizeof secret}}));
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
