// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/shim/user_namespace.h"

#include "port/linux/shim/mounts.h"
#include "port/linux/shim/runtime.h"
#include "port/linux/shim/syscall.h"

namespace coracle::shim {
namespace {

constexpr const char* kIdMaps[] = {"uid_map", "gid_map"};
constexpr const char* kOwnedNamespaces[] = {"ns/net", "ns/uts", "ns/ipc"};

int held_namespace = -1;

int open_of_process(long pid, const char* name, int flags) {
  Text<48> path;
  path.put("/proc/").number(static_cast<uint64_t>(pid)).put("/").put(name);
  return sys_open(path.text(), flags);
}

long take_namespaces(long pid, const char* map) {
  for (const char* name : kIdMaps) {
    const int fd = open_of_process(pid, name, O_WRONLY);
    const long written = fd < 0 ? fd : sys_write(fd, map, length(map));
    sys_close(fd);
    if (written < 0) return written;
  }
  for (const char* name : kOwnedNamespaces) {
    const int fd = open_of_process(pid, name, O_RDONLY);
    const long error = fd < 0 ? fd : sys(__NR_setns, fd, 0L);
    sys_close(fd);
    if (error != 0) return error;
  }
  held_namespace = open_of_process(pid, "ns/user", O_RDONLY);
  return held_namespace < 0 ? held_namespace : 0;
}

long mount_staging(const char* staging) {
  sys_mkdir(staging, 0755);
  const long error =
      sys_mount("tmpfs", staging, "tmpfs", MS_NOSUID | MS_NODEV, "mode=0711,size=4k");
  if (error != 0) return error;
  Text<40> source;
  Text<kPathMax> target;
  source.put("/proc/self/fd/").number(static_cast<uint64_t>(held_namespace));
  sys_close(sys_open(target.put(staging).put("/userns").text(), O_WRONLY | O_CREAT, 0600));
  return sys_mount(source.text(), target.text(), nullptr, MS_BIND, nullptr);
}

void await_child(long pid) {
  sys(__NR_wait4, pid, 0L, 0L, 0L);
}

}  // namespace

// A child is born into the new namespaces, and waits until the shim has taken them.
bool make_user_namespace(const char* map, const char* staging, Writer& message) {
  constexpr long kFlags = CLONE_NEWUSER | CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC | SIGCHLD;
  int ends[2] = {-1, -1};
  long pid = sys_pipe(ends, O_CLOEXEC);
  if (pid == 0) pid = sys(__NR_clone, kFlags);
  if (pid == 0) {
    char none = 0;
    sys_close(ends[1]);
    sys_read(ends[0], &none, 1);
    sys_exit(0);
  }
  long error = pid < 0 ? pid : take_namespaces(pid, map);
  sys_close(ends[0]);
  sys_close(ends[1]);
  if (pid > 0) await_child(pid);
  if (error == 0) error = mount_staging(staging);
  if (error != 0) message.put("cannot create a user namespace for hostUsers: false").cause(error);
  return error == 0;
}

int user_namespace() {
  return held_namespace;
}

// A PID namespace belongs to the user namespace of its creator, so a child creates it.
long clone_into_user_namespace() {
  int ends[2] = {-1, -1};
  long creator = sys_pipe(ends, O_CLOEXEC);
  if (creator == 0) creator = sys_fork();
  long pid = -ECHILD;
  if (creator == 0) {
    pid = sys(__NR_setns, held_namespace, 0L);
    if (pid == 0) pid = sys_unshare(CLONE_NEWPID);
    if (pid == 0) pid = sys(__NR_clone, static_cast<long>(CLONE_PARENT | SIGCHLD));
    if (pid == 0) return 0;
    sys_write(ends[1], &pid, sizeof pid);
    sys_exit(0);
  }
  sys_close(ends[1]);
  if (creator > 0) {
    await_child(creator);
    sys_read(ends[0], &pid, sizeof pid);
  }
  sys_close(ends[0]);
  return pid;
}

long stage_tree(const char* source, const char* target, bool map_ids) {
  const long clone = clone_mount(source);
  if (clone < 0) return clone;
  struct {  // mount_attr, which older kernel headers lack
    uint64_t set, clear, propagation, user_namespace;
  } const mapping = {0x0010'0000, 0, 0, static_cast<uint64_t>(held_namespace)};  // MOUNT_ATTR_IDMAP
  constexpr long kMountSetAttr = 442;
  constexpr long kWholeTree = 0x1000 | 0x8000;  // AT_EMPTY_PATH, AT_RECURSIVE
  long error = map_ids ? sys(kMountSetAttr, clone, "", kWholeTree, &mapping, sizeof mapping) : 0;
  if (error == 0) {
    make_mount_point(static_cast<int>(clone), target);
    error = move_clone(clone, target);
  }
  sys_close(static_cast<int>(clone));
  return error;
}

}  // namespace coracle::shim
