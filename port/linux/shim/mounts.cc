// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/shim/mounts.h"

#include <linux/stat.h>

#include "port/linux/shim/kept_layer.h"
#include "port/linux/shim/node_programs.h"
#include "port/linux/shim/runtime.h"
#include "port/linux/shim/syscall.h"
#include "port/linux/shim/user_namespace.h"

namespace coracle::shim {
namespace {

constexpr int kDetach = 2;    // MNT_DETACH
constexpr int kNoFollow = 8;  // UMOUNT_NOFOLLOW

struct Option {
  const char* name;
  unsigned long set;
  unsigned long clear;
};
constexpr Option kOptions[] = {
    {"ro", MS_RDONLY, 0},
    {"rw", 0, MS_RDONLY},
    {"nosuid", MS_NOSUID, 0},
    {"suid", 0, MS_NOSUID},
    {"nodev", MS_NODEV, 0},
    {"dev", 0, MS_NODEV},
    {"noexec", MS_NOEXEC, 0},
    {"exec", 0, MS_NOEXEC},
    {"sync", MS_SYNCHRONOUS, 0},
    {"noatime", MS_NOATIME, 0},
    {"nodiratime", MS_NODIRATIME, 0},
    {"relatime", MS_RELATIME, 0},
    {"strictatime", MS_STRICTATIME, 0},
    {"bind", MS_BIND, 0},
    {"rbind", MS_BIND | MS_REC, 0},
    {"rshared", MS_SHARED, 0},
    {"rprivate", 0, 0},
    {"private", 0, 0},
    {"defaults", 0, 0},
};

// As mount(8): known words become flags, the rest goes to the file system.
unsigned long parse_options(const char* options, Writer& data) {
  unsigned long flags = 0;
  while (*options != '\0') {
    Text<24> name;
    size_t count = 0;
    while (options[count] != '\0' && options[count] != ',')
      count++;
    name.put(options, count);
    const Option* known = nullptr;
    for (const Option& option : kOptions) {
      if (!name.cut() && same(option.name, name.text())) known = &option;
    }
    if (known != nullptr) flags = (flags | known->set) & ~known->clear;
    if (known == nullptr && count > 0) {
      if (data.size() > 0) data.put(",");
      data.put(options, count);
    }
    options += count + (options[count] == ',');
  }
  return flags;
}

unsigned mode_of(int fd) {
  struct statx found;
  return sys(__NR_statx, fd, "", 0x1000L, STATX_TYPE | STATX_MODE, &found) == 0
             ? found.stx_mode
             : 0;  // AT_EMPTY_PATH
}

// Makes the missing directories of `path`, as open as the volume's root.
long make_directories_in(int top, const char* path) {
  const long mode = mode_of(top) & 07777;
  const long umask = sys(__NR_umask, 0L);
  long error = 0;
  for (size_t begin = 0, end = 0; error == 0 && begin < length(path); begin = end + 1) {
    for (end = begin; path[end] != '\0' && path[end] != '/';)
      end++;
    Text<kPathMax> parent;
    Text<kPathMax> name;
    parent.put("./").put(path, begin);
    name.put("./").put(path + begin, end - begin);
    const int fd =
        parent.cut() || name.cut() ? -ENAMETOOLONG : sys_open_in(top, parent.text(), O_PATH);
    error = fd < 0 ? fd : sys(__NR_mkdirat, fd, name.text(), mode);
    if (error == -EEXIST) error = 0;
    sys_close(fd);
  }
  sys(__NR_umask, umask);
  return error;
}

// The descriptor pins what was found: a container that swaps a directory for a symlink meanwhile
// changes nothing, or has the start fail.
long bind_beneath(const char* root, const char* path, const char* target, bool may_create) {
  const int top = sys_open(root, O_PATH | O_DIRECTORY);
  if (top < 0) return top;
  int found = sys_open_in(top, path, O_PATH);
  if (found == -ENOENT && may_create) {
    found = static_cast<int>(make_directories_in(top, path));
    if (found == 0) found = sys_open_in(top, path, O_PATH);
  }
  sys_close(top);
  if (found < 0) return found;
  if (may_create) make_mount_point(found, target);
  Text<40> pinned;
  pinned.put("/proc/self/fd/").number(static_cast<uint64_t>(found));
  const long error = sys_mount(pinned.text(), target, nullptr, MS_BIND | MS_REC, nullptr);
  sys_close(found);
  return error;
}

long share(const char* target) {
  return sys_mount(nullptr, target, nullptr, MS_SHARED | MS_REC, nullptr);
}

bool is_staged(const char* type) {
  return same(type, "idmap") || same(type, "stage");
}

long mount_one(const char* type, const char* source, const char* target, const char* options) {
  if (same(type, "buffer")) return 0;  // the log's
  if (same(type, "stamp")) {
    write_stamp(source, target);
    return 0;
  }
  if (same(type, "layer")) {
    const long error = mount_one("overlay", source, target, options);
    wait_for_next_tick();
    return error;
  }
  if (same(type, "subpath") || same(type, "subdir"))
    return bind_beneath(source, options, target, same(type, "subdir"));
  if (is_staged(type)) return stage_tree(source, target, same(type, "idmap"));
  Text<4096> data;  // the kernel takes one page
  unsigned long flags = parse_options(options, data);
  if (data.cut()) return -E2BIG;
  if (!same(type, "bind")) return sys_mount(source, target, type, flags, data.text());
  const unsigned long wanted = flags & ~static_cast<unsigned long>(MS_BIND | MS_REC);
  const long error = sys_mount(source, target, nullptr, MS_BIND | MS_REC, nullptr);
  if (error != 0 || wanted == 0) return error;
  if (wanted == MS_SHARED) return share(target);
  return sys_mount(nullptr, target, nullptr, MS_REMOUNT | MS_BIND | wanted, nullptr);
}

}  // namespace

bool make_mounts(Record mounts, unsigned& made, Writer& message) {
  while (mounts.more()) {
    const char* type = mounts.field();
    const char* source = mounts.field();
    const char* target = mounts.field();
    const char* options = mounts.field();
    const bool is_profile = same(type, "apparmor");
    if (is_profile && !load_app_armor_profile(source, message)) return false;
    const long error = is_profile ? 0 : mount_one(type, source, target, options);
    if (error == 0) {
      made++;
      continue;
    }
    if (same(type, "idmap"))
      message.put("hostUsers: false needs a kernel and a file system with ID-mapped mounts for ")
          .put(source)
          .cause(error);
    else
      message.put("mount ").put(type).put(" on ").put(target).cause(error);
    return false;
  }
  return true;
}

void undo_mounts(Record mounts, unsigned made) {
  for (; made > 0; made--) {
    Record walk = mounts;
    for (unsigned i = 1; i < made; i++) {
      for (int field = 0; field < 4; field++)
        walk.field();
    }
    const char* type = walk.field();
    const char* source = walk.field();
    const char* target = walk.field();
    if (same(type, "stamp") && same(walk.field(), "sync")) sync_file_system(source);
    if (same(type, "stamp")) check_stamp(source, target);
    if (same(type, "stamp") || same(type, "buffer") || same(type, "layer")) continue;
    if (sys_unmount(target, kDetach | kNoFollow) == 0 && is_staged(type) && sys_unlink(target) != 0)
      sys_unlink(target, 0x200);  // AT_REMOVEDIR
  }
}

long clone_mount(const char* source) {
  constexpr long kCloneTree = 1 | 0x8000 | O_CLOEXEC;  // OPEN_TREE_CLONE, AT_RECURSIVE
  return sys(__NR_open_tree, static_cast<long>(AT_FDCWD), source, kCloneTree);
}

void make_mount_point(int source, const char* target) {
  if ((mode_of(source) & 0170000) == 0040000)  // S_ISDIR
    sys_mkdir(target, 0700);
  else
    sys_close(sys_open(target, O_WRONLY | O_CREAT, 0600));
}

long move_clone(long clone, const char* target) {
  constexpr long kFromDescriptor = 4;  // MOVE_MOUNT_F_EMPTY_PATH
  return sys(__NR_move_mount, clone, "", static_cast<long>(AT_FDCWD), target, kFromDescriptor);
}

bool attach_mount(long clone, const char* target, Writer& message) {
  long error = clone < 0 ? clone : move_clone(clone, target);
  if (clone >= 0) sys_close(static_cast<int>(clone));
  if (error == 0) error = share(target);
  if (error != 0) message.put("mount peer on ").put(target).cause(error);
  return error == 0;
}

bool own_mounts(Writer& message) {
  long error = sys_unshare(CLONE_NEWNS);
  if (error == 0) error = sys_mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr);
  if (error != 0) {
    message.put("unshare mounts").cause(error);
    return false;
  }
  // Beside control groups of version 1 crun makes files here that it never removes. On a file
  // system of our own they go with the pod.
  const char* unified = "/sys/fs/cgroup/unified";
  sys_unmount(unified, kDetach | kNoFollow);
  sys_mount("tmpfs", unified, "tmpfs", 0, nullptr);
  return true;
}

}  // namespace coracle::shim
