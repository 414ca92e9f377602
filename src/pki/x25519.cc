// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/x25519.h"

#include "pki/primitives.h"

namespace coracle::pki {

// RFC 7748, section 5, fixes five of the bits.
X25519Key generate_x25519_key(port::Random& random) {
  X25519Key key;
  random.fill(key.data(), key.size());
  key.front() = static_cast<char>(key.front() & 0xf8);
  key.back() = static_cast<char>((key.back() & 0x7f) | 0x40);
  return key;
}

Result<X25519Key> x25519_public_key(const X25519Key& private_key, port::Random& random) {
  X25519Key key{};
  const int code = derive_x25519_public_key({private_key.data(), private_key.size()},
                                            reinterpret_cast<unsigned char*>(key.data()), random);
  if (code != 0) return mbedtls_error("derive an X25519 public key", code);
  return key;
}

}  // namespace coracle::pki
