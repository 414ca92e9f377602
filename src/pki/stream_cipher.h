// SPDX-License-Identifier: GPL-2.0-or-later
// AES in counter mode and Poly1305, for formats that prescribe them. Other data use seal.h.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <string_view>

namespace coracle::pki {

inline constexpr size_t kAesBlockBytes = 16;
inline constexpr size_t kPoly1305KeyBytes = 32;

class AesCtr {
 public:
  // The key has 16 or 32 bytes, and the big-endian counter 16.
  AesCtr(std::string_view key, std::string_view counter);
  ~AesCtr();
  AesCtr(const AesCtr&) = delete;
  AesCtr& operator=(const AesCtr&) = delete;

  void apply(std::span<char> bytes);  // encrypts or decrypts the next bytes in place

 private:
  struct State;
  std::unique_ptr<State> state_;
};

class Poly1305 {
 public:
  using Tag = std::array<char, 16>;

  explicit Poly1305(std::string_view key);  // r and then s, as in RFC 8439
  ~Poly1305();
  Poly1305(const Poly1305&) = delete;
  Poly1305& operator=(const Poly1305&) = delete;

  void add(std::string_view bytes);
  Tag finish();  // once

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace coracle::pki
