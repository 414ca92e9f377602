// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/plugin_runner.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "base/blocking.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kPluginOutputBytesMax = size_t{64} * 1024;
constexpr size_t kPluginErrorBytesMax = 512;
constexpr int kPluginPollMs = 10;

Mono plugin_time() {
  return {static_cast<int64_t>(uv_hrtime())};
}

struct flock whole_file_lock() {
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  return lock;
}

std::vector<char*> exec_words(const std::vector<std::string>& strings) {
  std::vector<char*> words(strings.size() + 1);
  for (size_t i = 0; i < strings.size(); ++i)
    words[i] = const_cast<char*>(strings[i].c_str());
  return words;
}

// After fork(), so it makes only system calls. A plugin inherits neither the blocked signals of a
// job's thread nor the daemon's protection from the OOM killer.
bool prepare_plugin_process(const port::PluginCommand& command, const std::array<int, 3>& stdio) {
  for (size_t i = 0; i < stdio.size(); ++i)
    ::dup2(stdio[i], static_cast<int>(i));
  for (int number = 1; number < NSIG; ++number)
    ::signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  const Fd score(::open("/proc/self/oom_score_adj", O_WRONLY));
  [[maybe_unused]] const ssize_t adjusted = ::write(score.get(), "0", 1);
  struct flock lock = whole_file_lock();
  const int held = ::open(command.lock_file.c_str(), O_RDWR | O_CREAT, 0600);
  return ::setsid() > 0 && ::fcntl(held, F_SETLKW, &lock) == 0 &&
         ::chdir(command.directory.c_str()) == 0;
}

// A detached program is a child of init, and the returned process exits at once.
Result<pid_t> fork_plugin(const port::PluginCommand& command,
                          const std::array<int, 3>& stdio,
                          bool is_detached) {
  before_blocking_call("fork");
  const std::vector<char*> arguments = exec_words(command.arguments);
  const std::vector<char*> environment = exec_words(command.environment);
  kill_plugin(command.lock_file);  // A daemon that died may have left one.
  const pid_t pid = ::fork();
  if (pid < 0) return os_error(errno, "fork");
  if (pid > 0) return pid;
  if (is_detached && ::fork() != 0) ::_exit(0);
  if (prepare_plugin_process(command, stdio))
    ::execve(arguments[0], arguments.data(), environment.data());
  constexpr std::string_view kMessage = "cannot be executed; check its mode and its architecture";
  [[maybe_unused]] const ssize_t told = ::write(STDERR_FILENO, kMessage.data(), kMessage.size());
  ::_exit(126);
}

int reap_plugin(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

struct PluginPipe {
  bool open() {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return false;
    reader = Fd(ends[0]);
    writer = Fd(ends[1]);
    return ::fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0;
  }
  // One call reads a bounded amount, and drops what is beyond `bytes_max`.
  void read(std::string& text, size_t bytes_max) const {
    char buffer[4096];
    for (size_t i = 0; i <= kPluginOutputBytesMax / sizeof buffer; ++i) {
      const ssize_t got = ::read(reader.get(), buffer, sizeof buffer);
      if (got <= 0) return;
      text.append(buffer, std::min(static_cast<size_t>(got), bytes_max - text.size()));
    }
  }
  Fd reader;
  Fd writer;
};

class LinuxPluginRunner final : public port::PluginRunner {
 public:
  Result<port::PluginExit> run(const port::PluginCommand& command, Duration timeout) override;
  Result<> start_daemon(const port::PluginCommand& command,
                        const std::string& socket,
                        Duration timeout) override;
  void interrupt() override { is_interrupted_ = true; }
  bool is_interrupted() const override { return is_interrupted_; }

 private:
  Result<> check(Mono began, Duration timeout) const {
    if (is_interrupted_) return fail(Code::kUnavailable, "interrupted");
    if (plugin_time() - began < timeout) return {};
    return fail(Code::kTimeout, "timed out after " + human_duration(timeout));
  }

  std::atomic<bool> is_interrupted_ = false;
};

// It polls: the plugin's children may keep the pipes open, and a flood of output must cost little.
Result<port::PluginExit> LinuxPluginRunner::run(const port::PluginCommand& command,
                                                Duration timeout) {
  const Mono began = plugin_time();
  TRY(check(began, timeout));
  const Fd input(::memfd_create("cni", MFD_CLOEXEC));
  PluginPipe output;
  PluginPipe errors;
  if (!input.valid() || ::pwrite(input.get(), command.input.data(), command.input.size(), 0) < 0 ||
      !output.open() || !errors.open())
    return os_error(errno, "create the plugin's input and output");
  const pid_t pid =
      TRY(fork_plugin(command, {input.get(), output.writer.get(), errors.writer.get()}, false));
  port::PluginExit exit;
  Result<> waited;
  for (siginfo_t ended = {}; waited && ended.si_pid == 0;) {
    ::poll(nullptr, 0, kPluginPollMs);
    ::waitid(P_PID, static_cast<id_t>(pid), &ended, WEXITED | WNOHANG | WNOWAIT);
    output.read(exit.output, kPluginOutputBytesMax + 1);
    errors.read(exit.errors, kPluginErrorBytesMax);
    if (ended.si_pid == 0) waited = check(began, timeout);
    if (exit.output.size() > kPluginOutputBytesMax)
      waited = fail(Code::kTooLarge, "printed more than 64 KiB");
  }
  if (!waited) {
    ::kill(pid, SIGKILL);  // It may not have its own group yet.
    ::kill(-pid, SIGKILL);
  }
  const int status = reap_plugin(pid);
  if (!waited) return std::move(waited).error();
  if (WIFSIGNALED(status)) exit.signal = WTERMSIG(status);
  if (WIFEXITED(status)) exit.code = WEXITSTATUS(status);
  return exit;
}

Result<> LinuxPluginRunner::start_daemon(const port::PluginCommand& command,
                                         const std::string& socket,
                                         Duration timeout) {
  const Mono began = plugin_time();
  TRY(check(began, timeout));
  const Fd null(::open("/dev/null", O_RDWR | O_CLOEXEC));
  if (!null.valid()) return os_error(errno, "/dev/null");
  ::unlink(socket.c_str());
  reap_plugin(TRY(fork_plugin(command, {null.get(), null.get(), null.get()}, true)));
  Result<> waited;
  while (waited && ::access(socket.c_str(), F_OK) != 0) {
    ::poll(nullptr, 0, kPluginPollMs);
    waited = check(began, timeout);
  }
  if (!waited) kill_plugin(command.lock_file);
  return waited;
}

}  // namespace

std::unique_ptr<port::PluginRunner> new_plugin_runner() {
  return std::make_unique<LinuxPluginRunner>();
}

int plugin_pid(const std::string& lock_file) {
  const Fd file(::open(lock_file.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock = whole_file_lock();
  return ::fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK ? lock.l_pid : 0;
}

void kill_plugin(const std::string& lock_file) {
  if (const int pid = plugin_pid(lock_file); pid > 1) ::kill(-pid, SIGKILL);
}

}  // namespace coracle::port_linux
