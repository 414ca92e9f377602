// SPDX-License-Identifier: GPL-2.0-or-later
// LD_PRELOAD for a daemon on slow flash: each sync takes 100 ms longer, or as many milliseconds as
// the file $SYNC_DELAY says. A second word there restricts that to paths that contain it. It fails
// with EIO while the file $SYNC_FAILS exists.
//
// Like the real calls, these must not allocate: an exiting daemon syncs its log in a child process,
// which may inherit a locked heap.
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

bool path_contains(int fd, const char* part) {
  std::array<char, 32> link{};
  std::array<char, PATH_MAX> path{};
  return std::snprintf(link.data(), link.size(), "/proc/self/fd/%d", fd) > 0 &&
         readlink(link.data(), path.data(), path.size() - 1) > 0 &&
         std::strstr(path.data(), part) != nullptr;
}

long delay_ms(int fd) {
  constexpr long kDefaultMs = 100;
  const char* settings = std::getenv("SYNC_DELAY");
  const int file = settings == nullptr ? -1 : open(settings, O_RDONLY | O_CLOEXEC);
  if (file < 0) return kDefaultMs;
  std::array<char, 256> text{};
  const ssize_t got = read(file, text.data(), text.size() - 1);
  close(file);
  if (got <= 0) return kDefaultMs;
  char* rest = nullptr;
  const long wanted = std::strtol(text.data(), &rest, 10);
  const char* part = strtok_r(rest, " \n", &rest);
  return part == nullptr || path_contains(fd, part) ? wanted : 0;
}

int slowly(long call, int fd) {
  for (long waited = 0; waited < delay_ms(fd); waited += 50)
    usleep(50'000);
  const char* marker = std::getenv("SYNC_FAILS");
  if (marker == nullptr || access(marker, F_OK) != 0) return static_cast<int>(syscall(call, fd));
  errno = EIO;
  return -1;
}

}  // namespace

extern "C" int fsync(int fd) {
  return slowly(SYS_fsync, fd);
}

extern "C" int syncfs(int fd) {
  return slowly(SYS_syncfs, fd);
}

extern "C" int fdatasync(int fd) {
  return slowly(SYS_fdatasync, fd);
}
