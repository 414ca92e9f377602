// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/shim/enter.h"

#include "port/linux/shim/runtime.h"
#include "port/linux/shim/syscall.h"

namespace coracle::shim {
namespace {

constexpr int kWordsMax = 24;
// The mount namespace comes last: /proc may look different there.
constexpr const char* kNamespaces[] = {"net", "uts", "ipc", "mnt"};

bool join(const char* pid) {
  int fds[4];
  for (int i = 0; i < 4; i++) {
    Text<48> path;
    path.put("/proc/").put(pid).put("/ns/").put(kNamespaces[i]);
    fds[i] = sys_open(path.text(), O_RDONLY);
    if (fds[i] < 0) return false;
  }
  for (const int fd : fds) {
    if (sys(__NR_setns, fd, 0) != 0) return false;
  }
  return sys(__NR_chdir, place.directory) == 0;
}

// A command gets the OOM score of its container instead of the daemon's, with every crun.
void take_oom_score(const char* id) {
  char text[96];
  Text<kPathMax> run;
  read_some(run.put("c/").put(id).put("/run").text(), text, sizeof text);
  Text<48> of_container;
  of_container.put("/proc/").number(parse_number(text)).put("/oom_score_adj");
  const size_t count = read_some(of_container.text(), text, sizeof text);
  const int fd = sys_open("/proc/self/oom_score_adj", O_WRONLY);
  if (fd < 0) return;
  sys_write(fd, count > 0 ? text : "0", count > 0 ? count : 1);
  sys_close(fd);
}

}  // namespace

int enter(long count, const char* const* words) {
  constexpr int kFirst = 5;
  if (count <= kFirst || count - kFirst > kWordsMax || !join(words[4])) return 2;
  take_oom_score(words[count - 1]);
  Text<kPathMax> root;
  root.put(place.directory).put("/crun");
  const char* arguments[5 + kWordsMax] = {place.runtime, "--root", root.text(),
                                          "--cgroup-manager=cgroupfs"};
  for (long i = kFirst; i < count; i++)
    arguments[4 + i - kFirst] = words[i];
  sys_execve(place.runtime, arguments, kRuntimeEnvironment);
  return 127;
}

}  // namespace coracle::shim
