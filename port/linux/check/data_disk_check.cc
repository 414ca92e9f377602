// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/check/data_disk_check.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/check/kernel_probe.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {
namespace {

constexpr int kDiskTimeoutMs = 10'000;
constexpr const char* kFailingDiskRemedy =
    "look for disk errors with `dmesg`; reboot to check the file system, and replace a failing "
    "card";

Outcome write_failure(const std::string& directory, int error) {
  if (error == EROFS)
    return {false, directory + " is on a read-only file system",
            join({"mount a writable partition at data-dir; if it was writable before, ",
                  kFailingDiskRemedy})};
  if (error == ENOSPC || error == EDQUOT)
    return {false, directory + " is on a file system without a free block or inode",
            join({"remove files; `du -x ", directory, " | sort -n` shows the largest"})};
  Outcome outcome = refused("write in " + directory, error);
  if (error == ENOTDIR || error == ENOENT) outcome.remedy = "set data-dir to a directory on a disk";
  if (outcome.remedy.empty()) outcome.remedy = kFailingDiskRemedy;
  return outcome;
}

Outcome probe_writable(const std::string& directory, const char*) {
  std::string path = directory + "/coracle-check-XXXXXX";
  const Fd file(::mkstemp(path.data()));
  if (!file.valid()) return write_failure(directory, errno);
  ::unlink(path.c_str());
  if (::write(file.get(), "x", 1) != 1 || ::fdatasync(file.get()) != 0)
    return write_failure(directory, errno);
  return works();
}

// As the daemon's probe: nothing is written to flash.
Outcome probe_without_writing(const std::string& directory, const char*) {
  struct statvfs found;
  if (::statvfs(directory.c_str(), &found) != 0)
    return errno == ENOENT || errno == EACCES ? works() : write_failure(directory, errno);
  if ((found.f_flag & ST_RDONLY) != 0) return write_failure(directory, EROFS);
  if ((found.f_blocks > 0 && found.f_bavail == 0) || (found.f_files > 0 && found.f_ffree == 0))
    return write_failure(directory, ENOSPC);
  const std::string path = directory + "/disk-probe";
  if (::access(path.c_str(), F_OK) != 0) return works();
  ::unlink((path + ".absent").c_str());  // waits for a frozen file system
  const Fd file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (file.valid() ? ::fdatasync(file.get()) == 0 : errno == EACCES) return works();
  return write_failure(directory, errno);
}

Finding try_data_disk(Probe probe, const std::string& directory) {
  probe.timeout_ms = kDiskTimeoutMs;
  Outcome outcome = run_in_child(probe, directory);
  const bool hangs = outcome.timed_out;
  if (hangs)
    outcome = {false, directory + " is on a disk that hangs: no response for 10 s",
               kFailingDiskRemedy};
  return {"writable data-dir", "", true, outcome.present, outcome.detail, outcome.remedy, hangs};
}

}  // namespace

Finding check_writable(const std::string& directory) {
  return try_data_disk({"", "", true, probe_writable}, directory);
}

Finding check_writable_without_writing(const std::string& data_directory) {
  return try_data_disk({"", "", true, probe_without_writing}, data_directory);
}

Finding check_persistent(const std::string& directory) {
  Finding finding{"persistent data-dir", "", false, true, {}, {}};
  struct statfs found;
  if (::statfs(directory.c_str(), &found) != 0) return finding;
  const auto type = static_cast<uint32_t>(found.f_type);
  if (type != TMPFS_MAGIC && type != RAMFS_MAGIC) return finding;
  finding.present = false;
  finding.detail = join({directory, " is volatile (", type == TMPFS_MAGIC ? "tmpfs" : "ramfs",
                         "); a reboot loses the node's identity, its state and its volumes"});
  finding.remedy = "mount a partition at data-dir";
  return finding;
}

}  // namespace coracle::port_linux
