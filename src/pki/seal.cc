// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/seal.h"

#include <mbedtls/gcm.h>

#include "pki/mbedtls.h"

namespace coracle::pki {
namespace {

constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;

struct Cipher {
  explicit Cipher(std::string_view key) {
    mbedtls_gcm_init(&gcm);
    ASSERT(key.size() == kSealKeyBytes);
    ASSERT(mbedtls_gcm_setkey(&gcm, MBEDTLS_CIPHER_ID_AES, raw(key), 8 * kSealKeyBytes) == 0);
  }
  ~Cipher() { mbedtls_gcm_free(&gcm); }
  Cipher(const Cipher&) = delete;
  Cipher& operator=(const Cipher&) = delete;
  mbedtls_gcm_context gcm;
};

}  // namespace

std::string seal(std::string_view key,
                 std::string_view about,
                 std::string_view plain,
                 port::Random& random) {
  Cipher cipher(key);
  std::string out(kSealBytes + plain.size(), '\0');
  random.fill(out.data(), kNonceBytes);
  auto* bytes = reinterpret_cast<unsigned char*>(out.data());
  const int code = mbedtls_gcm_crypt_and_tag(
      &cipher.gcm, MBEDTLS_GCM_ENCRYPT, plain.size(), bytes, kNonceBytes, raw(about), about.size(),
      raw(plain), bytes + kNonceBytes, kTagBytes, bytes + kNonceBytes + plain.size());
  ASSERT(code == 0);
  return out;
}

Result<std::string> unseal(std::string_view key, std::string_view about, std::string_view sealed) {
  if (sealed.size() < kSealBytes)
    return fail(Code::kCorrupt, "cannot decrypt: the ciphertext is truncated");
  Cipher cipher(key);
  const size_t size = sealed.size() - kSealBytes;
  std::string out(size, '\0');
  const unsigned char* bytes = raw(sealed);
  const int code = mbedtls_gcm_auth_decrypt(
      &cipher.gcm, size, bytes, kNonceBytes, raw(about), about.size(), bytes + kNonceBytes + size,
      kTagBytes, bytes + kNonceBytes, reinterpret_cast<unsigned char*>(out.data()));
  if (code != 0) return fail(Code::kCorrupt, "cannot decrypt: wrong key or corrupt ciphertext");
  return out;
}

}  // namespace coracle::pki
