// SPDX-License-Identifier: GPL-2.0-or-later
// coracle-shim hold DIRECTORY CRUN HOSTNAME NETWORK IPC PROCESSES [TYPE SOURCE TARGET OPTIONS]...
//   makes the namespaces of a sandbox and serves the daemon on the listening socket at
//   descriptor 3.
// coracle-shim sweep DIRECTORY CRUN
//   deletes with crun what the containers of a dead shim left behind (cgroups, state), then ends.
// coracle-shim enter DIRECTORY CRUN PID WORDS...
//   becomes crun in the namespaces of the shim PID: commands beside a container's own.
// coracle-shim status
//   prints /proc/self/status: the program of the container that `coracle check` starts.
// README.md tells the whole story.
#include "port/linux/shim/enter.h"
#include "port/linux/shim/kept_layer.h"
#include "port/linux/shim/mounts.h"
#include "port/linux/shim/node_programs.h"
#include "port/linux/shim/runtime.h"
#include "port/linux/shim/sandbox.h"
#include "port/linux/shim/sweep.h"
#include "port/linux/shim/syscall.h"
#include "port/linux/shim/user_namespace.h"
#include "port/linux/shim/wire.h"

namespace coracle::shim {

Place place{};

namespace {

struct Words {  // of the command line
  long count;
  const char* const* at;
  const char* word(long i) const { return i < count ? at[i] : ""; }
};

void set_sysctl(const char* path, const char* value) {
  const int fd = sys_open(path, O_WRONLY);
  if (fd < 0) return;  // an older kernel
  sys_write(fd, value, length(value));
  sys_close(fd);
}

// NFS is mounted before the shim leaves the node's network, which the mount then keeps using.
bool own_namespaces(const Words& words, Writer& message) {
  if (!own_mounts(message)) return false;
  for (long i = 8; i + 3 < words.count; i += 4) {
    if (same(words.word(i), "nfs") &&
        !mount_nfs(words.word(i + 1), words.word(i + 2), words.word(i + 3), message)) {
      place.has_volume_failed = true;
      return false;
    }
  }
  for (long i = 8; i + 3 < words.count; i += 4) {
    if (same(words.word(i), "userns") &&
        !make_user_namespace(words.word(i + 1), words.word(i + 2), message))
      return false;
  }
  const char* hostname = words.word(4);
  const bool node_network = same(words.word(5), "node");
  const unsigned long flags = (same(words.word(6), "node") ? 0 : CLONE_NEWIPC) |
                              (node_network ? 0 : CLONE_NEWNET | CLONE_NEWUTS);
  long error = user_namespace() >= 0 ? 0 : sys_unshare(flags);
  if (error != 0) {
    message.put("unshare").cause(error);
    return false;
  }
  if (!node_network) error = sys(__NR_sethostname, hostname, length(hostname));
  if (error != 0) {
    message.put("sethostname").cause(error);
    return false;
  }
  if (!node_network) {  // as Docker and containerd: who is not root may serve port 80, and ping
    set_sysctl("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
    set_sysctl("/proc/sys/net/ipv4/ping_group_range", "0 2147483647");
  }
  return true;
}

// Containers see this process and, with CAP_SYS_PTRACE, may do with it what they like: it keeps
// neither files nor rights, and its root is an empty directory.
bool give_up_everything(const Words& words) {
  constexpr long kNobody = 65534;
  constexpr int kDetach = 2;  // MNT_DETACH
  constexpr int kFilesMax = 1024;
  bool done = sys_unshare(CLONE_NEWNS) == 0 &&
              sys_mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
              sys_mount("tmpfs", place.directory, "tmpfs", MS_RDONLY, "size=4k") == 0 &&
              sys(__NR_chdir, place.directory) == 0 && sys(__NR_pivot_root, ".", ".") == 0 &&
              sys_unmount(".", kDetach) == 0 && sys(__NR_chdir, "/") == 0;
  for (int fd = 0; fd < kFilesMax; fd++)
    sys_close(fd);
  const char* end = words.at[words.count - 1] + length(words.at[words.count - 1]);
  for (char* at = const_cast<char*>(words.at[0]); at < end; at++)  // paths of the node
    *at = '\0';
  done = done && sys(__NR_setgroups, 0L, 0L) == 0;
  done = done && sys(__NR_setresgid, kNobody, kNobody, kNobody) == 0;
  done = done && sys(__NR_setresuid, kNobody, kNobody, kNobody) == 0;
  return done && sys(__NR_prctl, PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0;
}

// The first process of a pid namespace that all containers join. It reaps what they leave behind
// and ends with the shim.
int hold_processes(const Words& words) {
  const long pid = user_namespace() >= 0
                       ? clone_into_user_namespace()
                       : sys(__NR_clone, static_cast<long>(CLONE_NEWPID | SIGCHLD));
  if (pid != 0) return static_cast<int>(pid);
  sys(__NR_prctl, PR_SET_NAME, "pause");
  if (!give_up_everything(words)) sys_exit(1);
  sys(__NR_prctl, PR_SET_PDEATHSIG, static_cast<long>(SIGKILL), 0L, 0L, 0L);
  const uint64_t child = uint64_t{1} << (SIGCHLD - 1);
  for (int status = 0;;) {
    sys(__NR_rt_sigtimedwait, &child, 0L, 0L, sizeof child);
    while (sys_wait(-1, &status) > 0) {
    }
  }
}

// Enters the new namespaces and makes the mounts of type "peer" from word `first` on. Each call
// holds one clone across the change of the namespace.
bool own_namespaces_with_peers(const Words& words, long first, Writer& message) {
  while (first + 3 < words.count && !same(words.word(first), "peer"))
    first += 4;
  if (first + 3 >= words.count) return own_namespaces(words, message);
  const long clone = clone_mount(words.word(first + 1));
  return own_namespaces_with_peers(words, first + 4, message) &&
         attach_mount(clone, words.word(first + 2), message);
}

bool set_up(const Words& words, Writer& message) {
  if (!own_namespaces_with_peers(words, 8, message)) return false;
  if (same(words.word(7), "pod")) place.first_pid = hold_processes(words);
  if (place.first_pid < 0) {
    message.put("cannot fork the init process of the PID namespace").cause(place.first_pid);
    return false;
  }
  sys(__NR_prctl, PR_SET_CHILD_SUBREAPER, 1L, 0L, 0L, 0L);
  sys_mkdir("c", 0700);
  sys_mkdir("crun", 0700);
  sys_mkdir(kKeptDirectory, 0700);
  for (long i = 8; i + 3 < words.count; i += 4) {
    if (same(words.word(i), "peer") || same(words.word(i), "nfs") || same(words.word(i), "userns"))
      continue;
    // Words of a command line follow each other in memory, each ended by a NUL: they are a record.
    const char* start = words.word(i);
    const char* end = words.word(i + 3) + length(words.word(i + 3)) + 1;
    unsigned made = 0;
    if (!make_mounts(Record(start, static_cast<size_t>(end - start)), made, message)) return false;
  }
  Text<64> self;
  const int pid = static_cast<int>(sys(__NR_getpid));
  self.number(static_cast<uint64_t>(pid)).put(" ").number(start_time(pid)).put("\n");
  if (write_whole("shim", self)) return true;
  message.put("cannot write in the sandbox's directory");
  return false;
}

[[noreturn]] void hold(const Words& words) {
  Text<kMessageBytesMax> message;
  sys(__NR_fcntl, kListenFd, F_SETFD, FD_CLOEXEC);
  const uint64_t all_signals = ~uint64_t{0};
  sys(__NR_rt_sigprocmask, SIG_BLOCK, &all_signals, 0L, sizeof all_signals);
  if (!set_up(words, message)) {
    report_failure(message.text());
    sys_exit(1);
  }
  serve();
}

int print_status() {
  char text[4096];
  const size_t count = read_some("/proc/self/status", text, sizeof text);
  return count > 0 && sys_write(1, text, count) == static_cast<long>(count) ? 0 : 1;
}

}  // namespace

[[noreturn]] void run(const long* stack) {
  const Words words{stack[0], reinterpret_cast<const char* const*>(stack + 1)};
  if (same(words.word(1), "status")) sys_exit(print_status());
  place = {words.word(2), words.word(3)};
  if (words.count < 4 || sys(__NR_chdir, place.directory) != 0) sys_exit(2);
  if (same(words.word(1), "hold") && words.count >= 8) hold(words);
  if (same(words.word(1), "sweep")) sys_exit(sweep());
  if (same(words.word(1), "enter")) sys_exit(enter(words.count, words.at));
  sys_exit(2);
}

}  // namespace coracle::shim

extern "C" [[noreturn]] __attribute__((used)) void shim_main(const long* stack) {
  coracle::shim::run(stack);
}
