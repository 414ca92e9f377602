// SPDX-License-Identifier: GPL-2.0-or-later
// Counts the daemon's work and heap in a file that the growth test maps too (cluster.py).
//
// Work that allocates nothing shows in the calls that the linker wraps: nearly every loop over an
// object compares, copies or measures strings, or walks a JSON list. A build with
// CORACLE_COUNT_BLOCKS adds each basic block. It needs glibc and 64 bits.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <unistd.h>

#include "json/tree.h"
#include "tests/hooks/heap.h"

// The linker and glibc choose these names.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" {
extern const char __executable_start[], etext[];
int __real_memcmp(const void*, const void*, size_t);
int __real_strncmp(const char*, const char*, size_t);
void* __real_memcpy(void*, const void*, size_t);
void* __real_memmove(void*, const void*, size_t);
void* __real_memchr(const void*, int, size_t);
size_t __real_strlen(const char*);
}
using coracle::json::Node;
Node real_node_at(const Node*, size_t) asm("__real__ZNK7coracle4json4Node2atEm");
Node counted_node_at(const Node*, size_t) asm("__wrap__ZNK7coracle4json4Node2atEm");

namespace {

constexpr size_t kSamples = 1024;
constexpr size_t kSampleFrames = 12;
constexpr uint64_t kWorkPerSample = 1 << 16;
constexpr uint64_t kCallWork = 8;  // A unit of work is about one basic block.
constexpr uint64_t kAllocationWork = 32;
constexpr uint64_t kBytesPerWork = 16;

struct Counters {
  uint64_t work;
  std::atomic<int64_t> heap;
  // The test resets these two. The rise is measured from the lowest point, so that it does not
  // shrink by what the daemon frees of an earlier case.
  std::atomic<int64_t> lowest;
  std::atomic<int64_t> rise;
  uint64_t samples;
  uint32_t frames[kSamples][kSampleFrames];  // a ring of call stacks, as offsets in the program
  std::atomic<int64_t> peak;                 // of the heap; the test resets it for each case
  uint64_t longest_turn_ns;                  // of the event loop, in CPU time; likewise
  uint32_t longest_turn_frames[kSampleFrames];
};

Counters unshared;
Counters* counters = &unshared;
uint64_t next_sample = kWorkPerSample;
thread_local const uintptr_t* stack_end = nullptr;  // Only the event loop's thread has one.

// The program has no unwind tables, so any word on the stack that points into its code counts as a
// return address. That is good enough to name the busy function in a report.
[[gnu::noinline]] void take_sample() {
  next_sample = counters->work + kWorkPerSample;
  if (stack_end == nullptr) return;
  const auto first = reinterpret_cast<uintptr_t>(__executable_start);
  uint32_t* frames = counters->frames[counters->samples++ % kSamples];
  size_t found = 0;
  for (const auto* word = static_cast<const uintptr_t*>(__builtin_frame_address(0));
       word < stack_end && found < kSampleFrames; ++word) {
    if (*word > first && *word < reinterpret_cast<uintptr_t>(etext))
      frames[found++] = static_cast<uint32_t>(*word - first);
  }
  while (found < kSampleFrames)
    frames[found++] = 0;
}

// Threads may lose a few counts to each other, which is cheaper than an atomic addition.
void add_work(uint64_t work) {
  counters->work += work;
  if (counters->work >= next_sample) take_sample();
}

void add_call(size_t bytes) {
  add_work(kCallWork + bytes / kBytesPerWork);
}

uint64_t thread_cpu_ns() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<uint64_t>(now.tv_sec) * 1'000'000'000 + static_cast<uint64_t>(now.tv_nsec);
}

// The time before the first turn is the start, which no other server waits for.
void end_turn() {
  static uint64_t began_ns = 0, samples_before = 0;
  const uint64_t now_ns = thread_cpu_ns();
  if (began_ns != 0 && now_ns - began_ns > counters->longest_turn_ns) {
    counters->longest_turn_ns = now_ns - began_ns;
    const uint64_t samples = std::min<uint64_t>(counters->samples - samples_before, kSamples);
    std::ranges::copy(counters->frames[(counters->samples - (samples + 1) / 2) % kSamples],
                      counters->longest_turn_frames);
  }
  began_ns = now_ns;
  samples_before = counters->samples;
}

[[gnu::constructor]] void share_counters(int, char** arguments, char**) {
  const char* path = getenv("CORACLE_COUNTERS");
  if (path == nullptr) return;
  const int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0 || ftruncate(file, sizeof(Counters)) != 0) abort();
  void* shared = mmap(nullptr, sizeof(Counters), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (shared == MAP_FAILED) abort();
  close(file);
  unsetenv("CORACLE_COUNTERS");
  counters = static_cast<Counters*>(shared);
  stack_end = reinterpret_cast<const uintptr_t*>(arguments);
}

}  // namespace

void coracle::hooks::after_heap_change(int64_t bytes) {
  const int64_t heap = counters->heap += bytes;
  if (heap < counters->lowest) counters->lowest = heap;
  if (bytes <= 0) return;
  add_work(kAllocationWork);
  if (heap - counters->lowest > counters->rise) counters->rise = heap - counters->lowest;
  if (heap > counters->peak) counters->peak = heap;
}

extern "C" {

void __sanitizer_cov_trace_pc() {
  add_work(1);
}

// libuv calls this between turns.
[[gnu::visibility("default")]] int epoll_wait(int epfd,
                                              epoll_event* events,
                                              int maxevents,
                                              int timeout) {
  if (stack_end != nullptr) end_turn();
  return epoll_pwait(epfd, events, maxevents, timeout, nullptr);
}

int __wrap_memcmp(const void* a, const void* b, size_t bytes) {
  add_call(bytes);
  return __real_memcmp(a, b, bytes);
}
int __wrap_bcmp(const void* a, const void* b, size_t bytes) {
  return __wrap_memcmp(a, b, bytes);
}
int __wrap_strncmp(const char* a, const char* b, size_t bytes) {
  add_call(0);
  return __real_strncmp(a, b, bytes);
}
void* __wrap_memcpy(void* to, const void* from, size_t bytes) {
  add_call(bytes);
  return __real_memcpy(to, from, bytes);
}
void* __wrap_memmove(void* to, const void* from, size_t bytes) {
  add_call(bytes);
  return __real_memmove(to, from, bytes);
}
void* __wrap_memchr(const void* text, int byte, size_t bytes) {
  void* found = __real_memchr(text, byte, bytes);
  add_call(found == nullptr
               ? bytes
               : static_cast<size_t>(static_cast<char*>(found) - static_cast<const char*>(text)));
  return found;
}
size_t __wrap_strlen(const char* text) {
  const size_t bytes = __real_strlen(text);
  add_call(bytes);
  return bytes;
}

}  // extern "C"

Node counted_node_at(const Node* node, size_t index) {
  add_work(2 * index);
  return real_node_at(node, index);
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)
