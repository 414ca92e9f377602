// SPDX-License-Identifier: GPL-2.0-or-later
// Looks at eight bytes of a string at once. Each function sets the highest bit of the bytes that it
// finds, and of those beyond ASCII; bytes behind the first of them may be marked wrongly. Only for
// src/json.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

namespace coracle::json {

constexpr uint64_t in_each_byte(uint8_t byte) {
  return uint64_t{0x0101010101010101} * byte;
}

// The first byte is the lowest.
inline uint64_t load_word(const char* from) {
  uint64_t word = 0;
  std::memcpy(&word, from, sizeof word);
  return std::endian::native == std::endian::little ? word : std::byteswap(word);
}

// Control characters, quotes and backslashes.
constexpr uint64_t special_bytes(uint64_t word) {
  const uint64_t controls = word - in_each_byte(0x20);
  const uint64_t quotes = (word ^ in_each_byte('"')) - in_each_byte(1);
  const uint64_t backslashes = (word ^ in_each_byte('\\')) - in_each_byte(1);
  return (word | controls | quotes | backslashes) & in_each_byte(0x80);
}

// The same, and &, < and >. One bit tells '"' from '&', and one '<' from '>'.
constexpr uint64_t escaped_bytes(uint64_t word) {
  const uint64_t controls = word - in_each_byte(0x20);
  const uint64_t quotes = ((word | in_each_byte(4)) ^ in_each_byte('&')) - in_each_byte(1);
  const uint64_t angles = ((word | in_each_byte(2)) ^ in_each_byte('>')) - in_each_byte(1);
  const uint64_t backslashes = (word ^ in_each_byte('\\')) - in_each_byte(1);
  return (word | controls | quotes | angles | backslashes) & in_each_byte(0x80);
}

}  // namespace coracle::json
