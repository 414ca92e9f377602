// SPDX-License-Identifier: GPL-2.0-or-later
// LD_PRELOAD for a daemon whose disk hangs while Pods are frozen for a backup: a read of the file
// "plain" then waits for as long as the file $READS_STALL exists, and notes that by writing to it.
#include <array>
#include <climits>
#include <cstdlib>
#include <string>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

bool must_stall(int fd) {
  std::array<char, PATH_MAX> text{};
  prctl(PR_GET_NAME, text.data());
  if (std::string(text.data()) != "claim-freeze") return false;
  const std::string link = "/proc/self/fd/" + std::to_string(fd);
  return readlink(link.c_str(), text.data(), text.size() - 1) > 0 &&
         std::string(text.data()).find("/plain") != std::string::npos;
}

}  // namespace

extern "C" ssize_t pread64(int fd, void* out, size_t bytes, off64_t offset) {
  const char* marker = must_stall(fd) ? std::getenv("READS_STALL") : nullptr;
  for (int file = 0; marker != nullptr && (file = open(marker, O_WRONLY | O_CLOEXEC)) >= 0;
       usleep(20'000)) {
    static_cast<void>(write(file, "x", 1));
    close(file);
  }
  return syscall(SYS_pread64, fd, out, bytes, offset);
}
