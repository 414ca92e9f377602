// SPDX-License-Identifier: GPL-2.0-or-later
// A bump arena: allocations live until the arena does. Owned by one request or one plan; freed
// whole.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

namespace coracle {

class Arena {
 public:
  static constexpr size_t kAlign = 8;  // enough for pointers, doubles and 64-bit integers

  Arena() = default;
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;
  Arena(Arena&&) = default;
  Arena& operator=(Arena&&) = default;

  void* allocate(size_t bytes);             // aligned to kAlign; never null
  std::string_view copy(std::string_view);  // NUL-terminated behind the view
  size_t bytes_used() const { return used_; }

 private:
  void* add_block(size_t least);

  std::vector<std::unique_ptr<char[]>> blocks_;
  char* next_ = nullptr;
  size_t left_ = 0;
  size_t used_ = 0;
};

inline void* Arena::allocate(size_t bytes) {
  const size_t need = (std::max<size_t>(bytes, 1) + kAlign - 1) / kAlign * kAlign;
  used_ += need;
#ifdef __SANITIZE_ADDRESS__
  // AddressSanitizer sees an access beyond an allocation only if that is a heap block of its own.
  return blocks_.emplace_back(new char[std::max<size_t>(bytes, 1)]).get();
#endif
  if (need > left_) return add_block(need);
  void* at = next_;
  next_ += need;
  left_ -= need;
  return at;
}

}  // namespace coracle
