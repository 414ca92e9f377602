// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/search.h"

#include <array>
#include <bit>
#include <cstdint>

namespace coracle {
namespace {

#if defined(__x86_64__) || defined(__aarch64__)  // which always have vector instructions

using Bytes16 = char __attribute__((vector_size(16)));

Bytes16 equal_at(const char* at, char wanted) {
  Bytes16 bytes;
  std::memcpy(&bytes, at, sizeof bytes);
  return std::bit_cast<Bytes16>(bytes == wanted);
}

bool is_any_set(Bytes16 bytes) {
#if defined(__x86_64__)
  return __builtin_ia32_pmovmskb128(bytes) != 0;
#else
  const auto words = std::bit_cast<std::array<uint64_t, 2>>(bytes);
  return (words[0] | words[1]) != 0;
#endif
}

// Returns how many bytes at the start of `text` certainly do not begin `part`. It compares two
// bytes of the part at 64 positions at once, and then a third; not those at its ends, which in JSON
// are quotes and colons. After a few false candidates it gives up, so that no text makes the search
// quadratic.
size_t skip_mismatches(std::string_view text, std::string_view part) {
  constexpr size_t kStride = 4 * sizeof(Bytes16);
  constexpr size_t kFalseCandidatesMax = 8;
  if (part.size() < 4 || text.size() < kStride + part.size()) return 0;
  const size_t middle = part.size() / 2;
  const size_t late = part.size() - 3;
  const char* const last = text.data() + text.size() - kStride - part.size();
  const char* at = text.data();
  for (size_t false_candidates = 0; at <= last; at += kStride) {
    const auto two = [&](size_t offset) {
      return equal_at(at + offset + 1, part[1]) & equal_at(at + offset + middle, part[middle]);
    };
    if (!is_any_set(two(0) | two(16) | two(32) | two(48))) [[likely]]
      continue;
    const auto three = [&](size_t offset) {
      return two(offset) & equal_at(at + offset + late, part[late]);
    };
    if (!is_any_set(three(0) | three(16) | three(32) | three(48))) continue;
    const std::string_view window(at, kStride + part.size() - 1);
    if (window.find(part) != std::string_view::npos || ++false_candidates > kFalseCandidatesMax)
      break;
  }
  return static_cast<size_t>(at - text.data());
}

#else

size_t skip_mismatches(std::string_view, std::string_view) {
  return 0;
}

#endif

}  // namespace

[[gnu::flatten]] const char* find(std::string_view text, std::string_view part) {
  constexpr size_t kShortTextMax = 128;  // memmem first fills a table of 256 bytes
  if (part.empty()) return text.data();
  text.remove_prefix(skip_mismatches(text, part));
  if (text.size() > kShortTextMax)
    return static_cast<const char*>(memmem(text.data(), text.size(), part.data(), part.size()));
  const size_t at = text.find(part);
  return at == std::string_view::npos ? nullptr : text.data() + at;
}

}  // namespace coracle
