// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/integrity.h"

#include <gtest/gtest.h>

#include "pki/certificate.h"
#include "tests/unit/pki/counting_random.h"

namespace coracle::pki {
namespace {

TEST(KeyIntegrity, ADamagedScalarIsFoundAlthoughTheKeyParses) {
  CountingRandom random;
  const std::string key = *make_key(random);
  ASSERT_TRUE(check_key(key, random));
  // In SEC1 the scalar is bytes 7 to 38, which include the base64 characters 10 to 51.
  const size_t body = key.find('\n') + 1;
  for (size_t at = body + 10; at <= body + 51; ++at) {
    std::string damaged = key;
    damaged[at] = key[at] == 'A' ? 'B' : 'A';
    const Result<> checked = check_key(damaged, random);
    ASSERT_FALSE(checked) << at;
    EXPECT_EQ(checked.error().message, "the private key does not match its public key") << at;
  }
}

}  // namespace
}  // namespace coracle::pki
