// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/freezer.h"

#include <algorithm>
#include <cerrno>
#include <ctime>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/search.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {
namespace {

struct FreezerFiles {
  explicit FreezerFiles(const std::string& group)
      : is_unified(::access((group + "/cgroup.freeze").c_str(), F_OK) == 0),
        control(group + (is_unified ? "/cgroup.freeze" : "/freezer.state")),
        state(is_unified ? group + "/cgroup.events" : control) {}

  // It is safe after fork(). The result is 0 or an errno.
  int set_frozen(bool is_wanted) const {
    const std::string_view text =
        is_unified ? (is_wanted ? "1" : "0") : (is_wanted ? "FROZEN" : "THAWED");
    const Fd file(::open(control.c_str(), O_WRONLY | O_CLOEXEC));
    return file.valid() && ::write(file.get(), text.data(), text.size()) >= 0 ? 0 : errno;
  }

  // A group that was removed has no process that could run.
  bool is_frozen() const {
    char text[256];
    const Fd file(::open(state.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.valid()) return errno == ENOENT;
    const ssize_t size = ::read(file.get(), text, sizeof text);
    if (size < 0) return errno == ENODEV;
    return size > 0 &&
           contains({text, static_cast<size_t>(size)}, is_unified ? "frozen 1" : "FROZEN");
  }

  bool is_unified;
  std::string control;
  std::string state;
};

Mono monotonic_time() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return {static_cast<int64_t>(now.tv_sec) * 1'000'000'000 + now.tv_nsec};
}

// The child must not keep the daemon's sockets and locks.
void close_all_but_input() {
#ifdef SYS_close_range
  if (::syscall(SYS_close_range, 1U, ~0U, 0U) == 0) return;
#endif
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  for (rlim_t fd = 1; fd < std::min<rlim_t>(limit.rlim_cur, 1 << 20); ++fd)
    ::close(static_cast<int>(fd));
}

// The child of a process with threads may not allocate.
[[noreturn]] void guard_freeze(int socket, const std::vector<FreezerFiles>& groups, Mono deadline) {
  sigset_t all;
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  ::setsid();
  ::prctl(PR_SET_NAME, "freeze-guard");
  ::dup2(socket, 0);
  close_all_but_input();
  int error = 0;
  for (const FreezerFiles& group : groups) {
    const int failure = group.set_frozen(true);
    if (failure != ENOENT && failure != ENODEV)
      error = std::max(error, failure);  // Its Pod has ended.
  }
  ::send(0, &error, sizeof error, MSG_NOSIGNAL);
  pollfd parent{0, POLLIN, 0};
  while (monotonic_time() < deadline) {
    const int64_t left_ms = std::clamp<int64_t>((deadline - monotonic_time()).ms(), 1, 60'000);
    if (::poll(&parent, 1, static_cast<int>(left_ms)) != 0) break;
  }
  for (const FreezerFiles& group : groups)
    group.set_frozen(false);
  ::_exit(0);
}

class GuardedFreeze final : public port::Freeze {
 public:
  GuardedFreeze(const std::vector<std::string>& groups, Duration limit)
      : groups_(groups.begin(), groups.end()),
        deadline_(monotonic_time() + limit) {}

  // This thaws as well, in case the child was killed.
  ~GuardedFreeze() override {
    for (const FreezerFiles& group : groups_)
      group.set_frozen(false);
    if (guard_ <= 0) return;
    ::shutdown(socket_.get(), SHUT_RDWR);
    while (::waitpid(guard_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }

  Result<> begin() {
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
      return os_error(errno, "socketpair");
    socket_ = Fd(ends[0]);
    Fd of_child(ends[1]);
    guard_ = ::fork();
    if (guard_ == 0) guard_freeze(of_child.get(), groups_, deadline_);
    if (guard_ < 0) return os_error(errno, "fork");
    of_child.reset();
    int error = ECHILD;
    while (::recv(socket_.get(), &error, sizeof error, MSG_WAITALL) < 0 && errno == EINTR) {
    }
    if (error != 0) return os_error(error, "freeze a control group");
    while (!holds()) {
      if (!is_in_time()) return fail(Code::kTimeout, "a process did not stop in time");
      ::poll(nullptr, 0, 1);
    }
    return {};
  }

  bool is_in_time() const override { return monotonic_time() < deadline_; }
  bool holds() const override {
    return std::ranges::all_of(groups_, &FreezerFiles::is_frozen) && is_in_time();
  }

 private:
  const std::vector<FreezerFiles> groups_;
  const Mono deadline_;
  Fd socket_;
  pid_t guard_ = 0;
};

class CgroupFreezer final : public port::Freezer {
 public:
  Result<std::unique_ptr<port::Freeze>> freeze(const std::vector<std::string>& groups,
                                               Duration limit) override {
    auto frozen = std::make_unique<GuardedFreeze>(groups, limit);
    TRY(frozen->begin());
    return std::unique_ptr<port::Freeze>(std::move(frozen));
  }

  void thaw(const std::string& group) override { FreezerFiles(group).set_frozen(false); }
};

}  // namespace

port::Freezer& cgroup_freezer() {
  static constinit CgroupFreezer freezer;
  return freezer;
}

}  // namespace coracle::port_linux
