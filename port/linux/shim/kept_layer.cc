// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/shim/kept_layer.h"

#include <linux/stat.h>

#include "port/linux/shim/runtime.h"
#include "port/linux/shim/syscall.h"

namespace coracle::shim {
namespace {

constexpr size_t kStampBytesMax = 160;
constexpr long kWritable = 2;  // W_OK

// Each change of an inode sets its ctime, which proves nothing where timestamps are whole seconds.
// Reading sets only the atime; a layer is mounted with noatime.
bool describe(const char* path, Writer& out) {
  struct statx found;
  if (sys(__NR_statx, AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &found) != 0 ||
      found.stx_ctime.tv_nsec == 0 || sys(__NR_faccessat, AT_FDCWD, path, kWritable) != 0)
    return false;
  out.number(found.stx_ino).put(" ").number(found.stx_mode).put(" ");
  out.signed_number(found.stx_ctime.tv_sec).put(".").number(found.stx_ctime.tv_nsec).put(" ");
  if ((found.stx_mode & 0170000) == 0040000) return true;  // S_ISDIR
  out.signed_number(found.stx_atime.tv_sec).put(".").number(found.stx_atime.tv_nsec);
  return true;
}

}  // namespace

void wait_for_next_tick() {
  PollWait two_ticks{0, 20'000'000};  // at HZ=100
  sys(__NR_ppoll, 0L, 0L, &two_ticks, 0L, sizeof(uint64_t));
}

void write_stamp(const char* path, const char* stamp) {
  Text<kPathMax> mark;
  sys_unlink(mark.put(stamp).put(".same").text());
  sys_unlink(stamp);
  Text<kStampBytesMax> now;
  if (describe(path, now)) write_whole(stamp, now);
}

void check_stamp(const char* path, const char* stamp) {
  char before[kStampBytesMax];
  read_some(stamp, before, sizeof before);
  Text<kStampBytesMax> now;
  Text<kPathMax> mark;
  if (describe(path, now) && same(now.text(), before))
    sys_rename(stamp, mark.put(stamp).put(".same").text());
}

void sync_file_system(const char* path) {
  const int fd = sys_open(path, O_RDONLY | O_DIRECTORY);
  if (fd < 0) return;
  sys(__NR_syncfs, fd);
  sys_close(fd);
}

}  // namespace coracle::shim
