// SPDX-License-Identifier: GPL-2.0-or-later
// What the calling thread has allocated. It stays zero where the allocator cannot be replaced: with
// musl, and under the sanitizers.
#pragma once

#include <cstdint>

namespace coracle::hooks {

struct ThreadHeap {
  int64_t bytes = 0;  // allocated minus freed
  int64_t peak = 0;   // of `bytes`; a reader may reset it
};
ThreadHeap& thread_heap();

// Called for each block, with a negative size when it is freed. The growth test defines it.
void after_heap_change(int64_t bytes);

}  // namespace coracle::hooks
