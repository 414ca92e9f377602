// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/memory_trimmer.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#include "port/linux/os_error.h"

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

// Text relocations and breakpoints make private copies of pages, which unmapping would discard.
bool has_only_file_pages(int pagemap, uintptr_t first_page, size_t pages) {
  constexpr uint64_t kPresentOrSwapped = uint64_t{3} << 62;
  constexpr uint64_t kFilePage = uint64_t{1} << 61;
  std::vector<uint64_t> entries(pages);
  const size_t bytes = pages * sizeof(uint64_t);
  const auto offset = static_cast<off_t>(first_page * sizeof(uint64_t));
  return ::pread(pagemap, entries.data(), bytes, offset) == static_cast<ssize_t>(bytes) &&
         std::ranges::all_of(entries, [](uint64_t entry) {
           return (entry & kPresentOrSwapped) == 0 || (entry & kFilePage) != 0;
         });
}

int unmap_segments_of(dl_phdr_info* object, size_t, void* pagemap) noexcept {
  const auto page_bytes = static_cast<uintptr_t>(::getpagesize());
  for (const auto& segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
    // Only whole pages: the first and the last may also hold a part of another segment.
    const uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    const uintptr_t first = (start + page_bytes - 1) / page_bytes;
    const uintptr_t end = (start + segment.p_filesz) / page_bytes;
    if (end <= first || !has_only_file_pages(static_cast<Fd*>(pagemap)->get(), first, end - first))
      continue;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers
    ::madvise(reinterpret_cast<void*>(first * page_bytes), (end - first) * page_bytes,
              MADV_DONTNEED);
  }
  return 0;
}

}  // namespace

void unmap_read_only_segments() {
  Fd pagemap(::open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC));
  if (pagemap.get() >= 0) ::dl_iterate_phdr(unmap_segments_of, &pagemap);
}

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

// A busy process would soon fault the same pages in again.
void MemoryTrimmer::before_sleep() {
  if (loop_.now() < interval_end_) return;
  const bool is_first = std::exchange(is_first_interval_, false);  // the start is no burst
  if ((process_cpu_time() - cpu_time_at_start_) * kBusyDivisor > loop_.now() - interval_start_) {
    if (!is_first) idle_from_ = loop_.now() + kIdleAfter;
    begin_interval(kInterval);
    return timer_->arm(interval_end_);
  }
#ifdef __GLIBC__  // musl's allocator returns free pages by itself
  ::malloc_trim(0);
#endif
  // Symbol tables, relocations and the code of the start are not needed again.
  if (std::exchange(is_starting_, false)) unmap_read_only_segments();
  begin_interval(loop_.now() < idle_from_ ? kInterval : kIdleInterval);
}

}  // namespace coracle::port_linux
