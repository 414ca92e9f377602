// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/arena.h"

#include <algorithm>
#include <cstring>

namespace coracle {

namespace {
constexpr size_t kFirstBlock = 2048;
constexpr size_t kBlockMin = 1024;
constexpr size_t kBlockMax = 64 * 1024;
}  // namespace

// Blocks grow slowly, because budgets count bytes_used() and not the blocks.
void* Arena::add_block(size_t least) {
  const size_t grown = blocks_.empty() ? kFirstBlock : std::clamp(used_ / 2, kBlockMin, kBlockMax);
  const size_t size = std::max(least, grown);
  char* const block = blocks_.emplace_back(new char[size]).get();
  next_ = block + least;
  left_ = size - least;
  return block;
}

std::string_view Arena::copy(std::string_view text) {
  char* to = static_cast<char*>(allocate(text.size() + 1));
  // Not memcpy: where code has to be small that is `rep movs`, slow to begin with short texts.
  if (!text.empty()) std::memmove(to, text.data(), text.size());
  to[text.size()] = '\0';
  return {to, text.size()};
}

}  // namespace coracle
