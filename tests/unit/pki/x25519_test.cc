// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/x25519.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::pki {
namespace {

// Alice's keys in RFC 7748, section 6.1.
TEST(X25519, DerivesThePublicKeyOfTheRfc) {
  struct AlicesBytes final : port::Random {
    void fill(char* out, size_t bytes) override {
      const std::string key =
          *from_hex("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a");
      for (size_t i = 0; i < bytes; ++i)
        out[i] = key[i % key.size()];
    }
  } random;
  const Result<X25519Key> key = x25519_public_key(generate_x25519_key(random), random);
  ASSERT_TRUE(key);
  EXPECT_EQ(hex({key->data(), key->size()}),
            "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a");
}

}  // namespace
}  // namespace coracle::pki
