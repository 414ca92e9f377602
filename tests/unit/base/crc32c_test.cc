// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle {
namespace {

uint32_t crc32c_bit_by_bit(std::string_view bytes, uint32_t seed) {
  uint32_t crc = ~seed;
  for (const char byte : bytes) {
    crc ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82F63B78u : 0u);
  }
  return ~crc;
}

TEST(Crc32c, FollowsItsDefinitionAtEveryLengthAndAlignment) {
  std::string bytes;
  for (int i = 0; i < 64; ++i)
    bytes += static_cast<char>(i * 151 + 7);
  for (uint32_t begin = 0; begin < 8; ++begin) {
    for (size_t size = 0; begin + size <= bytes.size(); ++size) {
      const std::string_view part = std::string_view(bytes).substr(begin, size);
      const uint32_t seed = begin << 29;
      EXPECT_EQ(crc32c(part, seed), crc32c_bit_by_bit(part, seed));
    }
  }
}

}  // namespace
}  // namespace coracle
