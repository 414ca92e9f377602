// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a daemon or a reset from discarding the free blocks of the machine's own disk, which may
// take minutes and stalls everything else on it. The request succeeds without an effect. It still
// reaches loop devices, on which the cases check its result, and file systems without a device.
#include <linux/fs.h>
#include <linux/major.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

namespace {

bool is_on_own_disk(int fd) {
  struct stat status {};
  if (::fstat(fd, &status) != 0) return false;
  return major(status.st_dev) != UNNAMED_MAJOR && major(status.st_dev) != LOOP_MAJOR;
}

}  // namespace

// The linker's option --wrap=syscall gives these names. No system call has more arguments.
long real_syscall(long number, ...) __asm__("__real_syscall");
long guarded_syscall(long number, long a, long b, long c, long d, long e, long f) __asm__(
    "__wrap_syscall");

long guarded_syscall(long number, long a, long b, long c, long d, long e, long f) {
  const bool is_discard = number == SYS_ioctl && static_cast<unsigned>(b) == FITRIM;
  if (is_discard && is_on_own_disk(static_cast<int>(a))) return 0;
  return real_syscall(number, a, b, c, d, e, f);
}
