// SPDX-License-Identifier: GPL-2.0-or-later
// Preloaded into a daemon: its wall clock is off by as many seconds as the file $CLOCK_SHIFT says,
// which may change. With $CLOCK_HURRIES that time has passed: all clocks say so.
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static const char* shift = "0";  // seconds, as text in the file $CLOCK_SHIFT
static bool hurries = false;
__attribute__((constructor)) static void look() {
  hurries = getenv("CLOCK_HURRIES") != nullptr;
  const char* path = getenv("CLOCK_SHIFT");
  const int file = path == nullptr ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  void* page = mmap(nullptr, 4096, PROT_READ, MAP_SHARED, file, 0);
  if (page != MAP_FAILED) shift = static_cast<const char*>(page);
  close(file);
}
extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const int answer = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  if (clock == CLOCK_REALTIME || hurries) now->tv_sec += atol(shift);
  return answer;
}
