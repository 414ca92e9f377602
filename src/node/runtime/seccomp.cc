// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/seccomp.h"

#include <algorithm>
#include <cerrno>

#include "base/bytes.h"
#include "json/utf8.h"
#include "json/writer.h"
#include "node/host/machine.h"

namespace coracle::node {
namespace {

// Calls that affect only the container, for all architectures. crun skips names that it lacks.
constexpr std::string_view kAllowedCalls =
    "_llseek _newselect accept accept4 access adjtimex alarm arch_prctl arm_fadvise64_64 "
    "arm_sync_file_range bind breakpoint brk cacheflush cachestat capget capset chdir chmod chown "
    "chown32 clock_adjtime clock_adjtime64 clock_getres clock_getres_time64 clock_gettime "
    "clock_gettime64 clock_nanosleep clock_nanosleep_time64 close close_range connect "
    "copy_file_range creat dup dup2 dup3 epoll_create epoll_create1 epoll_ctl epoll_ctl_old "
    "epoll_pwait epoll_pwait2 epoll_wait epoll_wait_old eventfd eventfd2 execve execveat exit "
    "exit_group faccessat faccessat2 fadvise64 fadvise64_64 fallocate fanotify_mark fchdir fchmod "
    "fchmodat fchmodat2 fchown fchown32 fchownat fcntl fcntl64 fdatasync fgetxattr flistxattr "
    "flock fork fremovexattr fsetxattr fstat fstat64 fstatat64 fstatfs fstatfs64 fsync ftruncate "
    "ftruncate64 futex futex_requeue futex_time64 futex_wait futex_waitv futex_wake futimesat "
    "get_robust_list get_thread_area getcpu getcwd getdents getdents64 getegid getegid32 geteuid "
    "geteuid32 getgid getgid32 getgroups getgroups32 getitimer getpeername getpgid getpgrp getpid "
    "getppid getpriority getrandom getresgid getresgid32 getresuid getresuid32 getrlimit "
    "getrusage getsid getsockname getsockopt gettid gettimeofday getuid getuid32 getxattr "
    "getxattrat inotify_add_watch inotify_init inotify_init1 inotify_rm_watch io_cancel "
    "io_destroy io_getevents io_pgetevents io_pgetevents_time64 io_setup io_submit ioctl "
    "ioprio_get ioprio_set ipc kill landlock_add_rule landlock_create_ruleset "
    "landlock_restrict_self lchown lchown32 lgetxattr link linkat listen listmount listxattr "
    "listxattrat llistxattr lremovexattr lseek lsetxattr lstat lstat64 madvise map_shadow_stack "
    "membarrier memfd_create memfd_secret mincore mkdir mkdirat mknod mknodat mlock mlock2 "
    "mlockall mmap mmap2 modify_ldt mprotect mq_getsetattr mq_notify mq_open mq_timedreceive "
    "mq_timedreceive_time64 mq_timedsend mq_timedsend_time64 mq_unlink mremap mseal msgctl msgget "
    "msgrcv msgsnd msync munlock munlockall munmap name_to_handle_at nanosleep newfstatat open "
    "openat openat2 pause pidfd_open pidfd_send_signal pipe pipe2 pkey_alloc pkey_free "
    "pkey_mprotect poll ppoll ppoll_time64 prctl pread64 preadv preadv2 prlimit64 "
    "process_mrelease process_vm_readv process_vm_writev pselect6 pselect6_time64 ptrace pwrite64 "
    "pwritev pwritev2 read readahead readlink readlinkat readv recv recvfrom recvmmsg "
    "recvmmsg_time64 recvmsg remap_file_pages removexattr removexattrat rename renameat renameat2 "
    "restart_syscall rmdir rseq rt_sigaction rt_sigpending rt_sigprocmask rt_sigqueueinfo "
    "rt_sigreturn rt_sigsuspend rt_sigtimedwait rt_sigtimedwait_time64 rt_tgsigqueueinfo "
    "sched_get_priority_max sched_get_priority_min sched_getaffinity sched_getattr sched_getparam "
    "sched_getscheduler sched_rr_get_interval sched_rr_get_interval_time64 sched_setaffinity "
    "sched_setattr sched_setparam sched_setscheduler sched_yield seccomp select semctl semget "
    "semop semtimedop semtimedop_time64 send sendfile sendfile64 sendmmsg sendmsg sendto "
    "set_robust_list set_thread_area set_tid_address set_tls setfsgid setfsgid32 setfsuid "
    "setfsuid32 setgid setgid32 setgroups setgroups32 setitimer setpgid setpriority setregid "
    "setregid32 setresgid setresgid32 setresuid setresuid32 setreuid setreuid32 setrlimit setsid "
    "setsockopt setuid setuid32 setxattr setxattrat shmat shmctl shmdt shmget shutdown sigaction "
    "sigaltstack signal signalfd signalfd4 sigpending sigprocmask sigreturn sigsuspend socketcall "
    "socketpair splice stat stat64 statfs statfs64 statmount statx symlink symlinkat sync "
    "sync_file_range sync_file_range2 syncfs sysinfo tee tgkill time timer_create timer_delete "
    "timer_getoverrun timer_gettime timer_gettime64 timer_settime timer_settime64 timerfd_create "
    "timerfd_gettime timerfd_gettime64 timerfd_settime timerfd_settime64 times tkill truncate "
    "truncate64 ugetrlimit umask uname unlink unlinkat uretprobe utime utimensat utimensat_time64 "
    "utimes vfork vmsplice wait4 waitid waitpid write writev";

// EPERM, whatever the capabilities. A call that is in no list gets ENOSYS, so that a C library
// falls back from one that is newer than these lists.
constexpr std::string_view kDeniedCalls =
    "add_key io_uring_enter io_uring_register io_uring_setup kexec_file_load kexec_load keyctl "
    "migrate_pages move_pages pivot_root request_key swapoff swapon sysfs userfaultfd";

struct GuardedCalls {
  std::string_view capabilities;  // any one of them
  std::string_view calls;
};
constexpr GuardedCalls kGuardedCalls[] = {
    {"SYS_ADMIN",
     "fanotify_init fsconfig fsmount fsopen fspick lookup_dcookie mount mount_setattr move_mount "
     "open_tree quotactl quotactl_fd setdomainname sethostname setns umount umount2 unshare"},
    {"SYS_ADMIN BPF", "bpf"},
    {"SYS_ADMIN PERFMON", "perf_event_open"},
    {"SYS_ADMIN SYSLOG", "syslog"},
    {"DAC_READ_SEARCH", "open_by_handle_at"},
    {"SYS_BOOT", "reboot"},
    {"SYS_CHROOT", "chroot"},
    {"SYS_MODULE", "delete_module finit_module init_module"},
    {"SYS_NICE", "get_mempolicy mbind set_mempolicy set_mempolicy_home_node"},
    {"SYS_PACCT", "acct"},
    {"SYS_PTRACE", "kcmp pidfd_getfd process_madvise"},
    {"SYS_RAWIO", "ioperm iopl"},
    {"SYS_TIME", "clock_settime clock_settime64 settimeofday stime"},
    {"SYS_TTY_CONFIG", "vhangup"},
};

constexpr int64_t kAlgorithmFamily = 38;  // AF_ALG
constexpr int64_t kVsockFamily = 40;      // AF_VSOCK
// CLONE_NEWNS | NEWCGROUP | NEWUTS | NEWIPC | NEWUSER | NEWPID | NEWNET
constexpr int64_t kNamespaceFlags = 0x7E020000;
constexpr size_t kProfileBytesMax = 1024 * 1024;

// On the first argument.
struct ArgumentTest {
  std::string_view comparison = {};  // empty: none
  int64_t value = 0;                 // or the mask
  int64_t masked = 0;
};

// Allows the calls if `error` is 0.
void write_rule(json::Writer& out, std::string_view calls, int error, ArgumentTest test = {}) {
  out.begin_object();
  out.key("names");
  out.begin_array();
  for (const std::string_view call : split(calls, ' '))
    out.value(call);
  out.end_array();
  out.member("action", error == 0 ? "SCMP_ACT_ALLOW" : "SCMP_ACT_ERRNO");
  if (error != 0) out.member("errnoRet", error);
  if (!test.comparison.empty()) {
    out.key("args");
    out.begin_array();
    out.begin_object();
    out.member("index", 0);
    out.member("value", test.value);
    out.member("valueTwo", test.masked);
    out.member("op", std::string_view(join({"SCMP_CMP_", test.comparison})));
    out.end_object();
    out.end_array();
  }
  out.end_object();
}

// The flags of clone3 lie in memory, where no filter looks. It gets ENOSYS, and callers use clone.
void write_clone_rules(json::Writer& out, bool may_create_namespaces) {
  if (may_create_namespaces) return write_rule(out, "clone clone3", 0);
  write_rule(out, "clone", 0, {"MASKED_EQ", kNamespaceFlags, 0});
  for (int64_t flag = 1; flag <= kNamespaceFlags; flag <<= 1) {
    if ((kNamespaceFlags & flag) != 0) write_rule(out, "clone", EPERM, {"MASKED_EQ", flag, flag});
  }
}

// The families are listed one by one: the kernel ignores the upper half of the argument, so a test
// for "above AF_VSOCK" would let that family through.
void write_socket_rules(json::Writer& out) {
  constexpr int64_t kLastFamily = 45;  // AF_MCTP
  write_rule(out, "socket", 0, {"LT", kAlgorithmFamily});
  for (int64_t family = kAlgorithmFamily; family <= kLastFamily; ++family) {
    const bool denied = family == kAlgorithmFamily || family == kVsockFamily;
    write_rule(out, "socket", denied ? EPERM : 0, {"EQ", family});
  }
}

// The runtime skips a call that it does not know, and a number that is none. Empty: the rule is
// sound.
std::string seccomp_rule_problem(json::Node rule) {
  if (rule["includes"].size() > 0 || rule["excludes"].size() > 0)
    return "Docker's includes and excludes are not supported";
  if (!rule["names"].is_array()) return "a rule has no list of names";
  for (const json::Node call : rule["names"]) {
    const std::string_view name = call.string();
    if (name.empty() ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != std::string_view::npos)
      return join({json::write(call), " is not the name of a system call"});
  }
  const auto is_wrong = [](json::Node number) {
    return number && !number.is_null() && !number.is_number();
  };
  if (is_wrong(rule["errnoRet"])) return "errnoRet must be a number";
  for (const json::Node argument : rule["args"]) {
    if (is_wrong(argument["index"]) || is_wrong(argument["value"]) ||
        is_wrong(argument["valueTwo"]))
      return "index, value and valueTwo must be numbers";
  }
  return {};
}

}  // namespace

json::Node seccomp_profile(json::Node pod, json::Node container) {
  if (container["securityContext"]["privileged"].boolean()) return {};
  const json::Node own = container["securityContext"]["seccompProfile"];
  const json::Node profile = own ? own : pod["spec"]["securityContext"]["seccompProfile"];
  const std::string_view type = profile["type"].string();
  return type == "RuntimeDefault" || type == "Localhost" ? profile : json::Node();
}

std::string default_seccomp(const std::vector<std::string_view>& capabilities) {
  const auto holds = [&capabilities](std::string_view name) {
    return std::ranges::find(capabilities, name) != capabilities.end();
  };
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("defaultAction", "SCMP_ACT_ERRNO");
  out.member("defaultErrnoRet", ENOSYS);
  out.key("architectures");  // a 64-bit kernel also runs 32-bit programs
  out.raw(architecture() == "amd64"   ? R"(["SCMP_ARCH_X86_64","SCMP_ARCH_X86"])"
          : architecture() == "arm64" ? R"(["SCMP_ARCH_AARCH64","SCMP_ARCH_ARM"])"
                                      : R"(["SCMP_ARCH_ARM"])");
  out.key("syscalls");
  out.begin_array();
  write_rule(out, kAllowedCalls, 0);
  write_rule(out, kDeniedCalls, EPERM);
  for (const GuardedCalls& row : kGuardedCalls)
    write_rule(out, row.calls,
               std::ranges::any_of(split(row.capabilities, ' '), holds) ? 0 : EPERM);
  write_clone_rules(out, holds("SYS_ADMIN"));
  write_socket_rules(out);
  // PER_LINUX and PER_LINUX32, each with UNAME26, and the query.
  for (const int64_t persona : {0x0LL, 0x8LL, 0x20000LL, 0x20008LL, 0xFFFFFFFFLL})
    write_rule(out, "personality", 0, {"EQ", persona});
  out.end_array();
  out.end_object();
  return text;
}

Result<std::string> localhost_seccomp(port::Disk& disk,
                                      const std::string& data_directory,
                                      std::string_view name) {
  const std::string failure = join({"cannot load seccomp profile \"", name, "\""});
  const std::string directories[] = {data_directory + "/seccomp", "/etc/coracle/seccomp",
                                     "/var/lib/kubelet/seccomp"};
  for (const std::string& directory : directories) {
    const std::string path = join({directory, "/", name});
    const Result<port::FileStat> found = disk.stat(path);
    if (!found) continue;
    if (found->type != port::FileType::kFile)
      return fail(Code::kBadRequest, join({failure, ": ", path, " is not a file"}));
    const std::string bytes = TRY(disk.read_file(path, kProfileBytesMax).with(failure));
    const std::string_view text = TRY(json::utf8_text(bytes).with(failure));
    json::Tree tree;
    const json::Node profile = TRY(tree.parse(text).with(failure));
    if (profile["defaultAction"].string().empty())
      return fail(Code::kBadRequest, join({failure, ": ", path, " has no defaultAction"}));
    for (const json::Node rule : profile["syscalls"]) {
      const std::string problem = seccomp_rule_problem(rule);
      if (!problem.empty()) return fail(Code::kBadRequest, join({failure, ": ", problem}));
    }
    return json::write(profile);
  }
  return fail(Code::kNotFound, join({failure, ": no such file in ", directories[0], ", ",
                                     directories[1], " or ", directories[2]}));
}

}  // namespace coracle::node
