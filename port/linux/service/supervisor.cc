// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/supervisor.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <optional>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/machine.h"
#include "port/linux/service/rotating_log.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kDaemonLogBytesMax = 256 * 1024;
constexpr int kInvalidConfigurationStatus = 2;
constexpr Duration kRestartDelayMax = seconds(16);
// The event loop does not run while the store is opened or closed.
constexpr Duration kDaemonStartTimeout = minutes(5);
constexpr Duration kDaemonStopTimeout = seconds(30);

// The first byte of what the supervisor writes to the process that started it.
constexpr char kReportReady = 'R';
constexpr char kReportRetrying = 'F';
constexpr char kReportGaveUp = 'X';

Mono monotonic_now() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return Mono{now.tv_nsec} + seconds(now.tv_sec);
}

std::string exit_description(int status) {
  if (WIFSIGNALED(status)) return "was killed by signal " + std::to_string(WTERMSIG(status));
  return "exited with status " + std::to_string(WEXITSTATUS(status));
}

// Only root can write to it.
Result<Fd> open_notify_socket(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return os_error(ENAMETOOLONG, path);
  std::memcpy(address.sun_path, path.data(), path.size());
  Fd socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  ::unlink(path.c_str());
  if (::fchmod(socket.get(), 0600) != 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return os_error(errno, path);
  return socket;
}

class Supervisor {
 public:
  Supervisor(const SupervisorOptions& options, Fd report)
      : options_(options),
        notify_path_(options.run_directory + "/notify.sock"),
        report_(std::move(report)),
        log_(options.log_path, kDaemonLogBytesMax) {}
  void run();

 private:
  Result<> open();
  void start_daemon();
  [[noreturn]] void exec_daemon();
  void wait_for_input();
  void read_output();
  void read_notifications();
  void read_signals();
  void on_daemon_exit(int status);
  void on_deadline();
  void set_state(const std::string& state);
  void report(char outcome, std::string_view text);

  const SupervisorOptions& options_;
  const std::string notify_path_;
  Fd report_;  // until the first start has an outcome
  RotatingLog log_;
  std::unique_ptr<PidFile> pid_file_;
  Fd notifications_;
  Fd signals_;
  Fd output_;
  Fd daemon_output_;
  pid_t daemon_ = 0;              // 0 between an exit and the next start
  std::optional<Mono> deadline_;  // for a message of the daemon, or else for its next start
  Duration timeout_;              // between two such messages
  Backoff restart_backoff_{seconds(1), kRestartDelayMax};
  bool is_aborting_ = false;
  bool stopping_ = false;
  bool done_ = false;
};

void Supervisor::run() {
  if (const Result<> opened = open(); !opened) return report(kReportGaveUp, opened.error().message);
  start_daemon();
  while (!done_)
    wait_for_input();
  ::unlink(notify_path_.c_str());
}

Result<> Supervisor::open() {
  pid_file_ = TRY(PidFile::take(supervisor_pid_path(options_.run_directory)));
  TRY(log_.open().with("log-file"));
  notifications_ = TRY(open_notify_socket(notify_path_));
  sigset_t watched;
  sigemptyset(&watched);
  for (const int signal : {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGPIPE}) {
    ::signal(signal, SIG_DFL);
    sigaddset(&watched, signal);
  }
  ::sigprocmask(SIG_SETMASK, &watched, nullptr);
  signals_ = Fd(::signalfd(-1, &watched, SFD_CLOEXEC | SFD_NONBLOCK));
  int ends[2];
  if (!signals_.valid() || ::pipe2(ends, O_CLOEXEC) != 0) return os_error(errno, "supervisor");
  output_ = Fd(ends[0]);
  daemon_output_ = Fd(ends[1]);
  ::fcntl(output_.get(), F_SETFL, O_NONBLOCK);
  ::prctl(PR_SET_NAME, "coracle-superv");
  // The daemon and the shims inherit the score. Each container is given its own.
  if (const Result<> set = RealDisk().write_file("/proc/self/oom_score_adj", "-999", 0644); !set)
    log_.write_line("W supervisor: no protection from the OOM killer: " + set.error().message);
  return {};
}

void Supervisor::start_daemon() {
  daemon_ = ::fork();
  if (daemon_ == 0) exec_daemon();
  if (daemon_ < 0) {
    set_state(os_error(errno, "restarting: fork").message);
    daemon_ = 0;
    deadline_ = monotonic_now() + kRestartDelayMax;
    return;
  }
  timeout_ = kDaemonStartTimeout;
  deadline_ = monotonic_now() + timeout_;
  set_state(join({"starting (pid ", std::to_string(daemon_), ")"}));
}

void Supervisor::exec_daemon() {
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::dup2(daemon_output_.get(), STDOUT_FILENO);
  ::dup2(daemon_output_.get(), STDERR_FILENO);
  ::setenv("NOTIFY_SOCKET", notify_path_.c_str(), 1);
  ::setenv("WATCHDOG_USEC", std::to_string(options_.watchdog_timeout.ms() * 1000).c_str(), 1);
  ::unsetenv("WATCHDOG_PID");
  std::vector<std::string> words = options_.command;
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  ::execv(arguments[0], arguments.data());
  const std::string why = os_error(errno, words[0]).message + "\n";
  static_cast<void>(!::write(STDERR_FILENO, why.data(), why.size()));
  ::_exit(127);
}

void Supervisor::wait_for_input() {
  std::array<pollfd, 3> inputs{
      {{output_.get(), POLLIN, 0}, {notifications_.get(), POLLIN, 0}, {signals_.get(), POLLIN, 0}}};
  const int64_t wait_ms =
      deadline_ ? std::max<int64_t>((*deadline_ - monotonic_now()).ms() + 1, 0) : -1;
  ::poll(inputs.data(), inputs.size(), static_cast<int>(wait_ms));
  read_output();
  read_notifications();
  read_signals();
  if (!done_ && deadline_ && monotonic_now() >= *deadline_) on_deadline();
}

// At most what a pipe holds, so that a daemon that logs without end is still supervised.
void Supervisor::read_output() {
  std::array<char, 4096> bytes;
  for (int reads = 0; reads < 16; ++reads) {
    const ssize_t got = ::read(output_.get(), bytes.data(), bytes.size());
    if (got <= 0) return;
    log_.append({bytes.data(), static_cast<size_t>(got)});
  }
}

void Supervisor::read_notifications() {
  std::array<char, 512> bytes;
  for (ssize_t got = 0; (got = ::recv(notifications_.get(), bytes.data(), bytes.size(), 0)) > 0;) {
    const std::string_view message(bytes.data(), static_cast<size_t>(got));
    if (daemon_ == 0 || stopping_) continue;
    if (has_word(message, '\n', "READY=1")) {
      timeout_ = options_.watchdog_timeout;
      restart_backoff_.reset();
      set_state(join({kDaemonRunning, " (pid ", std::to_string(daemon_), ")"}));
      report(kReportReady, {});
    }
    if (has_word(message, '\n', "STOPPING=1")) timeout_ = kDaemonStopTimeout;
    deadline_ = monotonic_now() + timeout_;
  }
}

void Supervisor::read_signals() {
  signalfd_siginfo signal;
  while (::read(signals_.get(), &signal, sizeof signal) > 0) {
    if ((signal.ssi_signo != SIGTERM && signal.ssi_signo != SIGINT) || stopping_) continue;
    stopping_ = true;
    done_ = daemon_ == 0;
    if (done_) return set_state("stopped");
    ::kill(daemon_, SIGTERM);
    ::kill(daemon_, SIGCONT);
    timeout_ = kDaemonStopTimeout;
    deadline_ = monotonic_now() + timeout_;
  }
  int status = 0;
  if (daemon_ > 0 && ::waitpid(daemon_, &status, WNOHANG) == daemon_) on_daemon_exit(status);
}

void Supervisor::on_daemon_exit(int status) {
  daemon_ = 0;
  is_aborting_ = false;
  read_output();
  log_.end_line();
  const bool is_invalid = WIFEXITED(status) && WEXITSTATUS(status) == kInvalidConfigurationStatus;
  done_ = stopping_ || status == 0 || is_invalid;
  std::string cause = "the daemon " + exit_description(status);
  if (WIFEXITED(status) && status != 0) cause += ": " + log_.last_line();
  set_state(join({done_ ? "stopped: " : "restarting: ", cause}));
  if (done_) return report(kReportGaveUp, cause);
  report(kReportRetrying, cause + " (the supervisor keeps trying)");
  deadline_ = monotonic_now() + restart_backoff_.next();
}

void Supervisor::on_deadline() {
  if (daemon_ == 0) return start_daemon();
  if (std::exchange(is_aborting_, true)) {
    ::kill(daemon_, SIGKILL);
    return deadline_.reset();
  }
  set_state(join({"killing the daemon: no response for ", human_duration(timeout_)}));
  // As with systemd, SIGABRT comes first: the daemon then notes that it did not die by chance.
  ::kill(daemon_, SIGABRT);
  ::kill(daemon_, SIGCONT);
  deadline_ = monotonic_now() + seconds(2);
}

void Supervisor::set_state(const std::string& state) {
  log_.write_line("I supervisor: " + state);
  RealDisk disk;
  const std::string path = supervisor_state_path(options_.run_directory);
  if (disk.write_file(path + ".new", state + "\n", 0644))
    static_cast<void>(disk.rename(path + ".new", path));
}

void Supervisor::report(char outcome, std::string_view text) {
  if (!report_.valid()) return;
  const std::string bytes = join({{&outcome, 1}, text.substr(0, 2048)});  // one atomic write
  static_cast<void>(!::write(report_.get(), bytes.data(), bytes.size()));
  if (outcome != kReportGaveUp) report_.reset();  // else it closes after the pid file is released
}

// Whoever ran the init script must not wait for a descriptor that the supervisor inherited.
void detach_supervisor(int kept) {
  constexpr int kInheritedMax = 1024;
  ::setsid();
  static_cast<void>(!::chdir("/"));
  for (int fd = 0; fd < kInheritedMax; ++fd) {
    if (fd != kept) ::close(fd);
  }
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd)
    static_cast<void>(::open("/dev/null", O_RDWR));
}

Result<bool> await_report(int from, Duration timeout) {
  pollfd input{from, POLLIN, 0};
  if (::poll(&input, 1, static_cast<int>(timeout.ms())) <= 0) return false;
  std::string text;
  std::array<char, 512> bytes;
  for (ssize_t got = 0; (got = ::read(from, bytes.data(), bytes.size())) > 0;)
    text.append(bytes.data(), static_cast<size_t>(got));
  if (text.empty()) return fail(Code::kUnavailable, "the supervisor exited; see its log");
  if (text[0] == kReportReady) return true;
  return fail(text[0] == kReportGaveUp ? Code::kBadRequest : Code::kUnavailable, text.substr(1));
}

}  // namespace

std::string supervisor_pid_path(const std::string& run_directory) {
  return run_directory + "/supervisor.pid";
}

std::string supervisor_state_path(const std::string& run_directory) {
  return run_directory + "/supervisor.state";
}

Result<bool> start_supervisor(const SupervisorOptions& options) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return os_error(errno, "pipe");
  const Fd from(ends[0]);
  Fd to(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return os_error(errno, "fork");
  if (child == 0) {
    Fd report(::fcntl(to.get(), F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
    detach_supervisor(report.get());
    Supervisor(options, std::move(report)).run();
    ::_exit(0);
  }
  to.reset();
  return await_report(from.get(), options.ready_timeout);
}

}  // namespace coracle::port_linux
