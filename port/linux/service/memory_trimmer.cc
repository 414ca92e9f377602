// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/memory_trimmer.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <time.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#include "port/linux/service/process_memory.h"

namespace coracle::port_linux {
namespace {

constexpr Duration kInterval = seconds(1);
constexpr Duration kIdleInterval = seconds(30);
constexpr Duration kIdleAfter = minutes(2);  // caches go on shrinking after the work has ended
constexpr int64_t kBusyDivisor = 10;         // busy is more than a tenth of a core

Duration process_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return {static_cast<int64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec};
}

// Whether the anonymous pages exceed the allocated blocks by 4 MiB and by a quarter.
bool has_many_free_pages() {
#if defined(__GLIBC__) && __GLIBC_MINOR__ >= 33  // for mallinfo2()
  constexpr uint64_t kToleratedBytes = 4 << 20;
  const struct mallinfo2 heap = ::mallinfo2();
  const uint64_t allocated = heap.uordblks + heap.hblkhd;
  return anonymous_bytes() > allocated + std::max(kToleratedBytes, allocated / 4);
#else
  return false;
#endif
}

}  // namespace

MemoryTrimmer::MemoryTrimmer(Loop& loop, port::Clock& clock)
    : loop_(loop),
      timer_(clock.timer(*this)) {
  begin_interval(kInterval);
  timer_->arm(interval_end_);
  loop_.set_sleep_listener(this);
}

MemoryTrimmer::~MemoryTrimmer() {
  loop_.set_sleep_listener(nullptr);
}

void MemoryTrimmer::begin_interval(Duration length) {
  interval_start_ = loop_.now();
  interval_end_ = interval_start_ + length;
  cpu_time_at_start_ = process_cpu_time();
}

// A busy process would soon fault the same pages in again, so it keeps a few. It must not keep
// many: the large blocks of its next request are new mappings, and add to them.
void MemoryTrimmer::before_sleep() {
  if (loop_.now() < interval_end_) return;
  const bool is_first = std::exchange(is_first_interval_, false);  // the start is no burst
  if ((process_cpu_time() - cpu_time_at_start_) * kBusyDivisor > loop_.now() - interval_start_) {
    if (!is_first) idle_from_ = loop_.now() + kIdleAfter;
    if (has_many_free_pages()) trim_heap();
    begin_interval(kInterval);
    return timer_->arm(interval_end_);
  }
  trim_heap();
  begin_interval(loop_.now() < idle_from_ ? kInterval : kIdleInterval);
}

}  // namespace coracle::port_linux
