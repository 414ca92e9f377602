// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/pid_file_owner.h"

#include <cerrno>
#include <csignal>

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {

std::optional<int64_t> pid_file_owner(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid() || ::flock(file.get(), LOCK_SH | LOCK_NB) == 0) return std::nullopt;
  char text[32];
  const ssize_t got = ::read(file.get(), text, sizeof text);
  const auto pid = parse_signed(trim({text, got > 0 ? static_cast<size_t>(got) : 0}));
  return pid && *pid > 0 ? pid : std::nullopt;
}

bool wait_for_pid_file_release(const std::string& path, Duration timeout) {
  constexpr int kPollMs = 20;
  for (int64_t waited_ms = 0; pid_file_owner(path); waited_ms += kPollMs) {
    if (waited_ms >= timeout.ms()) return false;
    ::poll(nullptr, 0, kPollMs);
  }
  return true;
}

Result<bool> terminate_pid_file_owner(const std::string& path, Duration timeout) {
  constexpr Duration kKillTimeout = seconds(5);
  const std::optional<int64_t> owner = pid_file_owner(path);
  if (!owner) return false;
  const auto pid = static_cast<pid_t>(*owner);
  const std::string what = join({"cannot stop process ", std::to_string(pid)});
  if (::kill(pid, SIGTERM) != 0 && errno != ESRCH) return os_error(errno, what);
  ::kill(pid, SIGCONT);
  if (wait_for_pid_file_release(path, timeout)) return true;
  ::kill(pid, SIGKILL);
  if (wait_for_pid_file_release(path, kKillTimeout)) return true;
  return fail(Code::kUnavailable,
              what + ": it did not exit after SIGKILL; it may be waiting for a disk, see dmesg");
}

}  // namespace coracle::port_linux
