// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/counting_allocator.h"

#include <cstdlib>
#include <cstring>

#include <malloc.h>

#include "base/assert.h"

namespace coracle::http {

CountingAllocator::CountingAllocator()
    : functions_{this, [](size_t bytes, void* self) { return reallocate(nullptr, bytes, self); },
                 release,
                 [](size_t count, size_t bytes, void* self) {
                   return std::memset(reallocate(nullptr, count * bytes, self), 0, count * bytes);
                 },
                 reallocate} {}

void* CountingAllocator::reallocate(void* block, size_t bytes, void* self) {
  size_t& total = static_cast<CountingAllocator*>(self)->bytes_;
  total -= malloc_usable_size(block);
  void* const moved = std::realloc(block, bytes == 0 ? 1 : bytes);
  ASSERT(moved != nullptr);
  total += malloc_usable_size(moved);
  return moved;
}

void CountingAllocator::release(void* block, void* self) {
  static_cast<CountingAllocator*>(self)->bytes_ -= malloc_usable_size(block);
  std::free(block);
}

}  // namespace coracle::http
