// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/shim/node_programs.h"

#include "port/linux/shim/runtime.h"
#include "port/linux/shim/syscall.h"

namespace coracle::shim {
namespace {

constexpr long kProgramSeconds = 30;
constexpr const char* kProgramDirectories[] = {"/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"};

enum class Outcome { kDone, kFailed, kTimedOut };

[[noreturn]] void become_program(const char* const* arguments, int output) {
  sys(__NR_setpgid, 0L, 0L);
  sys_dup(output, 1);
  sys_dup(output, 2);
  const uint64_t no_signals = 0;
  sys(__NR_rt_sigprocmask, SIG_SETMASK, &no_signals, 0L, sizeof no_signals);
  for (const char* directory : kProgramDirectories) {
    Text<64> path;
    sys_execve(path.put(directory).put(arguments[0]).text(), arguments, kRuntimeEnvironment);
  }
  Text<96> message;
  message.put(arguments[0]).put(" is not installed on the node");
  sys_write(2, message.text(), message.size());
  sys_exit(127);
}

Outcome run_program(const char* const* arguments, Writer& message) {
  int ends[2] = {-1, -1};
  long pid = sys_pipe(ends, O_CLOEXEC);
  if (pid == 0) pid = sys_fork();
  if (pid == 0) become_program(arguments, ends[1]);
  sys_close(ends[1]);
  // A pidfd, not the end of the pipe: mount.nfs may start a daemon that inherits it.
  struct pollfd child = {static_cast<int>(pid < 0 ? pid : sys(__NR_pidfd_open, pid, 0L)), POLLIN,
                         0};
  PollWait patience{kProgramSeconds, 0};
  const bool has_ended =
      child.fd >= 0 && sys(__NR_ppoll, &child, 1L, &patience, 0L, sizeof(uint64_t)) > 0;
  int status = -1;
  if (pid > 0 && !has_ended) sys_kill(static_cast<int>(-pid), SIGKILL);
  if (has_ended) sys_wait(static_cast<int>(pid), &status);
  char said[400];
  sys(__NR_fcntl, ends[0], F_SETFL, O_NONBLOCK);
  long count = sys_read(ends[0], said, sizeof said);
  sys_close(ends[0]);
  sys_close(child.fd);
  if (status == 0) return Outcome::kDone;
  while (count > 0 && said[count - 1] == '\n')
    count--;
  if (child.fd < 0)
    message.cause(child.fd);
  else if (!has_ended)
    message.put(": no answer within 30 s");
  if (count > 0) message.put(": ").put(said, static_cast<size_t>(count));
  return has_ended ? Outcome::kFailed : Outcome::kTimedOut;
}

bool names_version(const char* options) {
  for (const char* at = options; *at != '\0'; at++) {
    if (at[0] == 'v' && at[1] == 'e' && at[2] == 'r' && at[3] == 's' && at[4] == '=') return true;
  }
  return false;
}

}  // namespace

// Only mount.nfs negotiates a version. Without it the kernel tries 3, so 4.1 gets a second attempt.
bool mount_nfs(const char* source, const char* target, const char* options, Writer& message) {
  message.put("mount nfs ").put(source);
  const char* arguments[] = {"mount", "-n", "-t", "nfs", "-o", options, source, target, nullptr};
  Outcome outcome = run_program(arguments, message);
  if (outcome == Outcome::kFailed && !names_version(options)) {
    Text<kPathMax> newer;
    arguments[5] = newer.put(options).put(",vers=4.1").text();
    message.put("; with vers=4.1");
    if (!newer.cut()) outcome = run_program(arguments, message);
  }
  if (outcome == Outcome::kDone) message.clear();
  return outcome == Outcome::kDone;
}

bool load_app_armor_profile(const char* file, Writer& message) {
  message.put("cannot load the default AppArmor profile");
  const char* arguments[] = {"apparmor_parser", "--replace", "--skip-cache",
                             "--quiet",         file,        nullptr};
  if (run_program(arguments, message) != Outcome::kDone) return false;
  message.clear();
  return true;
}

}  // namespace coracle::shim
