// SPDX-License-Identifier: GPL-2.0-or-later
// What must hold with each version of mbedTLS; tests/mbedtls runs them all.
#include <thread>

#include <gtest/gtest.h>

#include "pki/certificate.h"
#include "pki/envelope.h"
#include "pki/seal.h"
#include "tests/unit/pki/counting_random.h"

namespace coracle::pki {
namespace {

TEST(Library, OpensAnEnvelopeThatOpensslMade) {
  constexpr std::string_view kKey = R"(-----BEGIN EC PRIVATE KEY-----
MHcCAQEEINP7qhL4NAh55td2PwApXsuikfgEv9ihPL1msuxGxe+LoAoGCCqGSM49
AwEHoUQDQgAEwLFUDcv+Emx5tZtvr1ON3y6XmrUVQph6+yuxE6s/xLBICxsBXprn
TnKKoDa+MhLLnBcA4JU1n5iLbCs/9eaF7g==
-----END EC PRIVATE KEY-----
)";
  constexpr std::string_view kEnvelope =
      "LS0tLS1CRUdJTiBQVUJMSUMgS0VZLS0tLS0KTUZrd0V3WUhLb1pJemowQ0FRWUlLb1pJemowREFRY0RRZ0FFUUxoTHJ1"
      "Wmx2ZnV2aVQ2Qmw0YmN3M2NvMnhqYQpaWXd0clZ5MS9zQWloeUNQUVFjemlucXYwQS9MRlZiNFRDZjBTT0xOcjV1M01i"
      "VjVnSkFmUm5QSjVBPT0KLS0tLS1FTkQgUFVCTElDIEtFWS0tLS0tCg==.azkk0B4VvyxF/"
      "ogUhM00T39WBoChTyuTAuZr4oR+MnDXeRb2";
  CountingRandom random;
  const Result<std::string> plain = decrypt_with(kKey, kEnvelope, random);
  ASSERT_TRUE(plain) << plain.error().message;
  EXPECT_EQ(*plain, "the keys");
  EXPECT_FALSE(decrypt_with(*make_key(random), kEnvelope, random));
}

TEST(Library, MakesKeysOfTheGivenRandomness) {
  CountingRandom one;
  CountingRandom same;
  const std::string key = *make_key(one);
  EXPECT_EQ(*make_key(same), key);
  EXPECT_NE(*make_key(same), key);
}

TEST(Library, KeepsTheKeysOfThreadsApart) {
  const auto use_key = [](char letter) {
    CountingRandom random;
    const std::string key(kSealKeyBytes, letter);
    const std::string sealed = seal(key, "", "text", random);
    for (int i = 0; i < 50000; ++i)
      ASSERT_TRUE(unseal(key, "", sealed));
  };
  std::thread threads[] = {std::thread(use_key, 'a'), std::thread(use_key, 'b'),
                           std::thread(use_key, 'c')};
  for (std::thread& thread : threads)
    thread.join();
}

}  // namespace
}  // namespace coracle::pki
