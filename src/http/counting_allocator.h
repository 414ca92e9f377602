// SPDX-License-Identifier: GPL-2.0-or-later
// An allocator for one nghttp2 session that knows how much the session holds. The peer decides
// that, with streams, header fields and frames that it does not read.
#pragma once

#include <cstddef>

#include <nghttp2/nghttp2.h>

namespace coracle::http {

class CountingAllocator {
 public:
  CountingAllocator();
  CountingAllocator(const CountingAllocator&) = delete;
  CountingAllocator& operator=(const CountingAllocator&) = delete;

  nghttp2_mem* functions() { return &functions_; }
  size_t bytes() const { return bytes_; }

 private:
  static void* reallocate(void* block, size_t bytes, void* self);
  static void release(void* block, void* self);

  nghttp2_mem functions_;
  size_t bytes_ = 0;
};

}  // namespace coracle::http
