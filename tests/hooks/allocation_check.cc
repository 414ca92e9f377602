// SPDX-License-Identifier: GPL-2.0-or-later
// Aborts a daemon in which a request allocates clearly more than it is charged (D26).
//
// It compares the largest rise of the heap within a budget::RequestScope with the most that the
// memory budget held meanwhile. What other requests hold makes the check more lenient, so it is
// exact only for one request at a time, as the fuzzer sends them.
//
// With CORACLE_ALLOCATION_LOG=FILE the daemon goes on, and appends each finding to that file.
#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>

#include "budget/pool.h"
#include "budget/request_scope.h"
#include "tests/hooks/heap.h"

namespace coracle::budget {
namespace {

// A charge is an estimate. A request also fills caches that have bounds of their own: the store's,
// SQLite's, and those of compiled schemas and expressions.
constexpr int64_t kChargeFactor = 2;
constexpr int64_t kUnchargedBytesMax = int64_t{3} << 20;

struct Work {
  int depth = 0;
  const Pool* memory = nullptr;
  int64_t heap_before = 0;
  int64_t charged = 0;
  char what[160] = {};
};
constinit thread_local Work work;

void report(int64_t allocated) {
  const char* log = std::getenv("CORACLE_ALLOCATION_LOG");
  FILE* file = log == nullptr ? stderr : std::fopen(log, "ae");
  if (file == nullptr) std::abort();
  static_cast<void>(std::fprintf(
      file, "E a request allocated %" PRId64 " KiB, but was charged %" PRId64 " KiB: %s\n",
      allocated >> 10, work.charged >> 10, work.what));
  if (log == nullptr) std::abort();
  static_cast<void>(std::fclose(file));
}

}  // namespace

void begin_request_work(const Pool& memory, std::string_view what) {
  work.what[what.copy(work.what, sizeof work.what - 1)] = '\0';
  if (work.depth++ > 0) return;
  hooks::ThreadHeap& heap = hooks::thread_heap();
  work.heap_before = heap.peak = heap.bytes;
  work.memory = &memory;
  work.charged = static_cast<int64_t>(memory.used());
}

void after_charge(const Pool& pool) {
  if (work.depth > 0 && &pool == work.memory)
    work.charged = std::max(work.charged, static_cast<int64_t>(pool.used()));
}

void end_request_work() {
  if (--work.depth > 0) return;
  const int64_t allocated = hooks::thread_heap().peak - work.heap_before;
  if (allocated > kChargeFactor * work.charged + kUnchargedBytesMax) report(allocated);
}

}  // namespace coracle::budget
