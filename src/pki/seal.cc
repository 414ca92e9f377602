// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/seal.h"

#include "pki/primitives.h"

namespace coracle::pki {
namespace {

constexpr size_t kNonceBytes = kSealBytes - kGcmTagBytes;

}  // namespace

std::string seal(std::string_view key,
                 std::string_view about,
                 std::string_view plain,
                 port::Random& random) {
  ASSERT(key.size() == kSealKeyBytes);
  std::string out(kSealBytes + plain.size(), '\0');
  random.fill(out.data(), kNonceBytes);
  auto* bytes = reinterpret_cast<unsigned char*>(out.data());
  const int code = gcm_encrypt({key, {out.data(), kNonceBytes}, about}, plain, bytes + kNonceBytes);
  ASSERT(code == 0);
  return out;
}

Result<std::string> unseal(std::string_view key, std::string_view about, std::string_view sealed) {
  if (sealed.size() < kSealBytes)
    return fail(Code::kCorrupt, "cannot decrypt: the ciphertext is truncated");
  ASSERT(key.size() == kSealKeyBytes);
  std::string out(sealed.size() - kSealBytes, '\0');
  const int code =
      gcm_decrypt({key, sealed.substr(0, kNonceBytes), about}, sealed.substr(kNonceBytes),
                  reinterpret_cast<unsigned char*>(out.data()));
  if (code != 0) return fail(Code::kCorrupt, "cannot decrypt: wrong key or corrupt ciphertext");
  return out;
}

}  // namespace coracle::pki
