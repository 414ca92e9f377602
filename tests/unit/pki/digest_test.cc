// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/digest.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::pki {
namespace {

TEST(Sha256, IsRightForEveryLengthAndSplit) {
  Sha256 all;
  std::string text;
  for (size_t length = 0; length < 300; ++length) {
    const std::string expected = sha256(text);
    all.add(expected);
    for (size_t split = 0; split <= length; split += 7) {
      Sha256 digest;
      digest.add(std::string_view(text).substr(0, split));
      digest.add(std::string_view(text).substr(split));
      ASSERT_EQ(digest.finish(), expected) << length << " " << split;
    }
    text += static_cast<char>(length * 131 + 7);
  }
  // Computed with Python's hashlib.
  EXPECT_EQ(hex(all.finish()), "84100941cbee301ab11f242dc54c2d521cecc54294528c65a98b75b07e28996a");
}

}  // namespace
}  // namespace coracle::pki
