// SPDX-License-Identifier: GPL-2.0-or-later
// LD_PRELOAD for a daemon on slow flash: each sync takes 100 ms longer, and fails with EIO while
// the file $SYNC_FAILS exists.
#include <cerrno>
#include <cstdlib>

#include <sys/syscall.h>
#include <unistd.h>

namespace {

int slowly(long call, int fd) {
  usleep(100'000);
  const char* marker = std::getenv("SYNC_FAILS");
  if (marker == nullptr || access(marker, F_OK) != 0) return static_cast<int>(syscall(call, fd));
  errno = EIO;
  return -1;
}

}  // namespace

extern "C" int fsync(int fd) {
  return slowly(SYS_fsync, fd);
}

extern "C" int fdatasync(int fd) {
  return slowly(SYS_fdatasync, fd);
}
