// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/hooks/heap.h"

#include <algorithm>
#include <cstdlib>

#include <malloc.h>

namespace coracle::hooks {

ThreadHeap& thread_heap() {
  constinit static thread_local ThreadHeap heap;
  return heap;
}

[[gnu::weak]] void after_heap_change(int64_t) {}

}  // namespace coracle::hooks

#if defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__)
namespace {

void* count(void* block, int64_t sign) {
  const int64_t bytes = sign * static_cast<int64_t>(malloc_usable_size(block));
  coracle::hooks::ThreadHeap& heap = coracle::hooks::thread_heap();
  heap.bytes += bytes;
  heap.peak = std::max(heap.peak, heap.bytes);
  coracle::hooks::after_heap_change(bytes);
  return block;
}

}  // namespace

// These replace the allocator for the shared libraries too. glibc chooses the names.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" {
void* __libc_malloc(size_t);
void* __libc_calloc(size_t, size_t);
void* __libc_realloc(void*, size_t);
void __libc_free(void*);

void* malloc(size_t size) noexcept {
  return count(__libc_malloc(size), 1);
}
void* calloc(size_t nmemb, size_t size) noexcept {
  return count(__libc_calloc(nmemb, size), 1);
}
void* realloc(void* ptr, size_t size) noexcept {
  return count(__libc_realloc(count(ptr, -1), size), 1);
}
void free(void* ptr) noexcept {
  __libc_free(count(ptr, -1));
}
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)
#endif
