// SPDX-License-Identifier: GPL-2.0-or-later
// Aborts a daemon whose event loop makes a blocking call after start-up (base/blocking.h).
//
// A call on a file does not block if the file is in memory: it lies in the run directory, which is
// a tmpfs on a device, or on a file system without a disk, such as /proc. The data directory always
// counts as a disk, wherever a test has put it.
//
// With CORACLE_BLOCKING_LOG=FILE the daemon goes on, and appends each distinct call to that file.
#include <algorithm>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <set>
#include <string>

#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/blocking.h"

namespace coracle {
namespace {

// Follows symbolic links as far as the path exists, also those whose target is missing.
std::string resolve(const std::string& path, int links_left = 40) {
  char buffer[PATH_MAX];
  if (::realpath(path.c_str(), buffer) != nullptr) return buffer;
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos || slash == 0) return path;
  const std::string parent = resolve(path.substr(0, slash), links_left);
  const std::string joined = parent + path.substr(slash);
  const ssize_t size = ::readlink(joined.c_str(), buffer, sizeof buffer);
  if (size <= 0 || links_left == 0) return joined;
  const std::string target(buffer, static_cast<size_t>(size));
  return resolve(target.starts_with('/') ? target : parent + "/" + target, links_left - 1);
}

bool is_below(const std::string& path, std::string_view directory) {
  return (path + "/").starts_with(resolve(std::string(directory)) + "/");
}

bool has_no_disk(std::string path) {
  struct statfs found {};
  while (::statfs(path.c_str(), &found) != 0 && path.find('/', 1) != std::string::npos)
    path.resize(path.rfind('/'));
  constexpr unsigned long kTypes[] = {PROC_SUPER_MAGIC,    SYSFS_MAGIC,   CGROUP_SUPER_MAGIC,
                                      CGROUP2_SUPER_MAGIC, TMPFS_MAGIC,   DEVPTS_SUPER_MAGIC,
                                      SECURITYFS_MAGIC,    SELINUX_MAGIC, NSFS_MAGIC};
  return std::ranges::count(kTypes, static_cast<unsigned long>(found.f_type)) > 0;
}

bool is_in_memory(const RunningLoop& loop, const std::string& path) {
  if (!path.starts_with('/'))
    return true;  // It lies in a Tree, which was checked when it was opened.
  const std::string text = path + "/";
  if (text.starts_with("/proc/") || text.starts_with("/sys/")) return true;
  const std::string real = resolve(path);
  if (is_below(real, loop.run_directory)) return true;
  return !is_below(real, loop.data_directory) && has_no_disk(real);
}

// The loop reads the system's time zones and CA bundle. They lie on the root file
// system, like the program's own pages, which it cannot avoid reading either.
bool reads_system_file(std::string_view call, std::string_view path) {
  return call == "read_file" && (path.starts_with("/etc/") || path.starts_with("/usr/share/"));
}

// These are links into the run directory, except in a Pod that release 0.1.0 started. The loop
// uses them on the data disk until that Pod ends.
bool is_sandbox_file(const RunningLoop& loop, std::string_view path) {
  return path.starts_with(std::string(loop.data_directory) + "/pods/") &&
         (path.find("/sandbox/") != std::string_view::npos || path.ends_with("/config.json"));
}

}  // namespace

void before_blocking_call(std::string_view call, std::string_view path) {
  const RunningLoop* loop = RunningLoop::current();
  if (loop == nullptr || reads_system_file(call, path) || is_sandbox_file(*loop, path)) return;
  if (!path.empty() && is_in_memory(*loop, std::string(path))) return;
  const std::string line =
      "blocking call on the event loop: " + std::string(call) + " " + std::string(path) + "\n";
  const char* log = std::getenv("CORACLE_BLOCKING_LOG");
  if (log == nullptr) {
    static_cast<void>(std::fprintf(stderr, "E %s", line.c_str()));
    std::abort();
  }
  static std::set<std::string> seen;
  FILE* file = seen.insert(line).second ? std::fopen(log, "ae") : nullptr;
  if (file == nullptr) return;
  static_cast<void>(std::fputs(line.c_str(), file));
  static_cast<void>(std::fclose(file));
}

}  // namespace coracle
