// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/search.h"

#include <array>
#include <bit>
#include <cstdint>

namespace coracle {
namespace {

#if defined(__x86_64__) || defined(__aarch64__)  // which always have vector instructions

using Bytes16 = signed char __attribute__((vector_size(16)));

// Returns how many bytes at the start of `text` certainly do not begin `part`. It compares three
// bytes of the part at 32 positions at once; not those at its ends, which in JSON are quotes and
// colons. After a few false candidates it gives up, so that no text makes the search quadratic.
size_t skip_mismatches(std::string_view text, std::string_view part) {
  constexpr size_t kStride = 2 * sizeof(Bytes16);
  constexpr size_t kFalseCandidatesMax = 8;
  if (part.size() < 4) return 0;
  const size_t probes[] = {1, part.size() / 2, part.size() - 3};
  const Bytes16 wanted[] = {Bytes16{} + static_cast<signed char>(part[probes[0]]),
                            Bytes16{} + static_cast<signed char>(part[probes[1]]),
                            Bytes16{} + static_cast<signed char>(part[probes[2]])};
  const auto equal = [&](size_t at, size_t probe) {
    Bytes16 bytes;
    std::memcpy(&bytes, text.data() + at + probes[probe], sizeof bytes);
    return bytes == wanted[probe];
  };
  const auto candidates = [&](size_t at) { return equal(at, 0) & equal(at, 1) & equal(at, 2); };
  size_t at = 0;
  for (size_t false_candidates = 0; at + kStride + part.size() <= text.size(); at += kStride) {
    const auto words =
        std::bit_cast<std::array<uint64_t, 2>>(candidates(at) | candidates(at + sizeof(Bytes16)));
    if ((words[0] | words[1]) == 0) continue;
    const std::string_view window = text.substr(at, kStride + part.size() - 1);
    if (window.find(part) != std::string_view::npos || ++false_candidates > kFalseCandidatesMax)
      break;
  }
  return at;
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
