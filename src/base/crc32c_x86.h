// SPDX-License-Identifier: GPL-2.0-or-later
// CRC-32C by the instruction of SSE 4.2, which is several times as fast as the tables.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

#if defined(__x86_64__)
#include <cpuid.h>

namespace coracle {

inline bool has_crc32c_instruction() {
  unsigned a = 0;
  unsigned b = 0;
  unsigned c = 0;
  unsigned d = 0;
  return __get_cpuid(1, &a, &b, &c, &d) != 0 && (c & bit_SSE4_2) != 0;
}

[[gnu::target("sse4.2")]] inline uint32_t crc32c_by_instruction(std::string_view bytes,
                                                                uint32_t seed) {
  uint64_t crc = ~seed;
  const char* at = bytes.data();
  size_t left = bytes.size();
  for (; left >= 8; left -= 8, at += 8) {
    uint64_t word = 0;
    std::memcpy(&word, at, sizeof word);
    crc = __builtin_ia32_crc32di(crc, word);
  }
  for (; left > 0; --left, ++at)
    crc = __builtin_ia32_crc32qi(static_cast<uint32_t>(crc), static_cast<uint8_t>(*at));
  return ~static_cast<uint32_t>(crc);
}

}  // namespace coracle
#endif
