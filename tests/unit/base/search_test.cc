// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/search.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle {
namespace {

size_t position(std::string_view text, std::string_view part) {
  const char* const found = find(text, part);
  return found == nullptr ? std::string_view::npos : static_cast<size_t>(found - text.data());
}

TEST(Search, FindsAPartAtEveryPositionAndNotBeyondTheText) {
  for (const std::string_view part : {"x", "abc", "a\xff\x80z", "\"nodeName\":\""}) {
    for (size_t at = 0; at < 200; ++at) {
      const std::string text = join({std::string(at, '"'), part, std::string(70, ':'), part});
      EXPECT_EQ(position(text, part), at);
      const std::string_view whole = std::string_view(text).substr(0, at + part.size());
      EXPECT_EQ(position(whole, part), at);
      EXPECT_FALSE(contains(whole.substr(0, whole.size() - 1), part)) << at;
    }
  }
  EXPECT_FALSE(contains({}, "word"));
  EXPECT_TRUE(contains("text", {}));
}

// With two letters nearly every position looks like the beginning of the part.
TEST(Search, AgreesWithTheStandardLibraryAmongNearMatches) {
  std::string text;
  for (uint32_t i = 0; i < 1000; ++i)
    text += (crc32c(std::to_string(i * i)) & 0x100) != 0 ? 'a' : 'b';
  for (size_t size = 1; size < 70; ++size) {
    for (size_t at = 0; at + size <= text.size(); at += 37) {
      std::string part = text.substr(at, size);
      EXPECT_EQ(position(text, part), text.find(part));
      part.back() ^= 'a' ^ 'b';
      EXPECT_EQ(position(text, part), text.find(part));
    }
  }
}

}  // namespace
}  // namespace coracle
