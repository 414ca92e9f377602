// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/process_memory.h"

#include <vector>

#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#include "base/bytes.h"
#include "port/linux/disk.h"

namespace coracle::port_linux {

uint64_t anonymous_bytes() {
  const Result<std::string> statm = RealDisk().read_file("/proc/self/statm", 256);
  if (!statm) return 0;
  std::vector<uint64_t> pages;  // all, resident, resident of files, and more
  for (const std::string_view word : split(*statm, ' '))
    pages.push_back(parse_unsigned(word).value_or(0));
  if (pages.size() < 3 || pages[1] < pages[2]) return 0;
  return (pages[1] - pages[2]) * static_cast<uint64_t>(::getpagesize());
}

void trim_heap() {
#ifdef __GLIBC__  // musl's allocator returns free pages by itself
  ::malloc_trim(0);
#endif
}

bool fits_in_memory(uint64_t bytes) {
  if (anonymous_bytes() <= bytes) return true;
  trim_heap();
  return anonymous_bytes() <= bytes;
}

}  // namespace coracle::port_linux
