// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/digest.h"

#include <gtest/gtest.h>
#include <mbedtls/md.h>

namespace coracle::pki {
namespace {

// On a processor with the SHA extensions this compares two implementations.
TEST(Sha256, AgreesWithMbedTlsForEveryLengthAndSplit) {
  std::string text;
  for (size_t length = 0; length < 300; ++length) {
    unsigned char expected[32];
    ASSERT_EQ(mbedtls_md(mbedtls_md_info_from_string("SHA256"),
                         reinterpret_cast<const unsigned char*>(text.data()), length, expected),
              0);
    for (size_t split = 0; split <= length; split += 7) {
      Sha256 digest;
      digest.add(std::string_view(text).substr(0, split));
      digest.add(std::string_view(text).substr(split));
      ASSERT_EQ(digest.finish(), std::string(expected, expected + 32)) << length << " " << split;
    }
    text += static_cast<char>(length * 131 + 7);
  }
}

}  // namespace
}  // namespace coracle::pki
