// SPDX-License-Identifier: GPL-2.0-or-later
// LD_PRELOAD for a daemon on slow flash: each sync takes 100 ms longer, or as many milliseconds as
// the file $SYNC_DELAY says. A second word there restricts that to paths that contain it. It fails
// with EIO while the file $SYNC_FAILS exists.
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <sys/syscall.h>
#include <unistd.h>

namespace {

long delay_ms(int fd) {
  const char* settings = std::getenv("SYNC_DELAY");
  long wanted = 100;
  std::string part;
  if (settings != nullptr) std::ifstream(settings) >> wanted >> part;
  std::error_code error;
  const std::string path =
      std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), error);
  return path.find(part) == std::string::npos ? 0 : wanted;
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
