// SPDX-License-Identifier: GPL-2.0-or-later
#include <array>
#include <bit>
#include <cstring>

#include "base/bytes.h"

namespace coracle {
namespace {

using CrcTables = std::array<std::array<uint32_t, 256>, 8>;

CrcTables make_crc_tables() {
  CrcTables tables;
  for (uint32_t i = 0; i < 256; ++i) {
    uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82F63B78u : 0u);
    tables[0][i] = crc;
  }
  for (uint32_t i = 0; i < 256; ++i) {
    for (size_t t = 1; t < 8; ++t) {
      tables[t][i] = (tables[t - 1][i] >> 8) ^ tables[0][tables[t - 1][i] & 0xFF];
    }
  }
  return tables;
}

[[gnu::always_inline]] inline uint64_t little_endian_at(const char* at) {
  uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  return std::endian::native == std::endian::little ? word : std::byteswap(word);
}

}  // namespace

[[gnu::flatten]] uint32_t crc32c(std::string_view bytes, uint32_t seed) {
  static const CrcTables kTables = make_crc_tables();  // 8 KiB that no flash needs to hold
  uint32_t crc = ~seed;
  const char* at = bytes.data();
  size_t left = bytes.size();
  for (; left >= 8; left -= 8, at += 8) {
    const uint64_t word = little_endian_at(at) ^ crc;
    crc = 0;
#pragma GCC unroll 8
    for (size_t t = 0; t < 8; ++t)
      crc ^= kTables[7 - t][word >> (8 * t) & 0xFF];
  }
  for (; left > 0; --left, ++at) {
    crc = (crc >> 8) ^ kTables[0][(crc ^ static_cast<uint8_t>(*at)) & 0xFF];
  }
  return ~crc;
}

}  // namespace coracle
