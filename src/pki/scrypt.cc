// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/scrypt.h"

#include <array>
#include <bit>
#include <vector>

#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::pki {
namespace {

constexpr size_t kSalsaWords = 16;
using ScryptBlock = std::array<uint32_t, 2 * kSalsaWords>;

// PBKDF2-HMAC-SHA256 with one iteration.
std::string expand_password(std::string_view password, std::string_view salt, size_t bytes) {
  std::string out;
  for (char index = 1; out.size() < bytes; ++index)
    out += hmac_sha256(password, std::string(salt).append(3, '\0') + index);
  return out;
}

// `block` becomes Salsa20/8 of itself xor `other`.
void mix_with_salsa(uint32_t* block, const uint32_t* other) {
  constexpr uint8_t kQuarterRounds[8][4] = {{0, 4, 8, 12},  {5, 9, 13, 1},   {10, 14, 2, 6},
                                            {15, 3, 7, 11}, {0, 1, 2, 3},    {5, 6, 7, 4},
                                            {10, 11, 8, 9}, {15, 12, 13, 14}};
  uint32_t x[kSalsaWords];
  for (size_t i = 0; i < kSalsaWords; ++i)
    x[i] = block[i] ^= other[i];
  for (int round = 0; round < 8; round += 2) {
    for (const auto& [a, b, c, d] : kQuarterRounds) {
      x[b] ^= std::rotl(x[a] + x[d], 7);
      x[c] ^= std::rotl(x[b] + x[a], 9);
      x[d] ^= std::rotl(x[c] + x[b], 13);
      x[a] ^= std::rotl(x[d] + x[c], 18);
    }
  }
  for (size_t i = 0; i < kSalsaWords; ++i)
    block[i] += x[i];
}

void mix_block(ScryptBlock& block) {
  mix_with_salsa(&block[0], &block[kSalsaWords]);
  mix_with_salsa(&block[kSalsaWords], &block[0]);
}

}  // namespace

std::string scrypt(std::string_view password, std::string_view salt, size_t cost) {
  ScryptBlock block;
  std::string bytes = expand_password(password, salt, sizeof block);
  for (size_t i = 0; i < block.size(); ++i)
    block[i] = get_u32(&bytes[4 * i]);
  std::vector<ScryptBlock> table(cost);
  for (ScryptBlock& entry : table) {
    entry = block;
    mix_block(block);
  }
  for (size_t step = 0; step < cost; ++step) {
    const ScryptBlock& entry = table[block[kSalsaWords] & (cost - 1)];
    for (size_t i = 0; i < block.size(); ++i)
      block[i] ^= entry[i];
    mix_block(block);
  }
  bytes.clear();
  for (const uint32_t word : block)
    put_u32(bytes, word);
  return expand_password(password, bytes, 64);
}

}  // namespace coracle::pki
