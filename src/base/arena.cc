// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/arena.h"

#include <algorithm>
#include <cstring>

namespace coracle {

namespace {
constexpr size_t kAlign = alignof(std::max_align_t);
constexpr size_t kFirstBlock = 2048;
constexpr size_t kBlockMax = 64 * 1024;
}  // namespace

void* Arena::allocate(size_t bytes) {
  const size_t need = (std::max<size_t>(bytes, 1) + kAlign - 1) / kAlign * kAlign;
#ifdef __SANITIZE_ADDRESS__
  // AddressSanitizer sees an access beyond an allocation only if that is a heap block of its own.
  used_ += need;
  return blocks_.emplace_back(new char[std::max<size_t>(bytes, 1)]).get();
#endif
  // Not inlined, so that the usual case saves no registers.
  const auto add_block = [this](size_t least) __attribute__((noinline)) {
    const size_t grown = std::min(kBlockMax, kFirstBlock << std::min<size_t>(blocks_.size(), 5));
    const size_t size = std::max(least, grown);
    char* const block = blocks_.emplace_back(new char[size]).get();
    next_ = block + least;
    left_ = size - least;
    used_ += least;
    return block;
  };
  if (need > left_) return add_block(need);
  void* at = next_;
  next_ += need;
  left_ -= need;
  used_ += need;
  return at;
}

std::string_view Arena::copy(std::string_view text) {
  char* to = static_cast<char*>(allocate(text.size() + 1));
  // Not memcpy: where code has to be small that is `rep movs`, slow to begin with short texts.
  if (!text.empty()) std::memmove(to, text.data(), text.size());
  to[text.size()] = '\0';
  return {to, text.size()};
}

}  // namespace coracle
