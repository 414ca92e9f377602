// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/daemon_log.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <ctime>

#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assertion_sink.h"
#include "base/bytes.h"
#include "port/linux/mutex_lock.h"
#include "port/linux/os_error.h"
#include "port/linux/service/rotating_log.h"

namespace coracle::port_linux {

namespace {

constexpr size_t kRunLogBytesMax = 64 * 1024;  // and as much in the rotated file
constexpr size_t kRunLogLineBytesMax = 2048;
constexpr off_t kSavedBytesOfRun = 8 * 1024;
constexpr off_t kSavedBytesOfEarlierRuns = 12 * 1024;
constexpr Duration kLogSaveInterval = minutes(10);  // on average
constexpr int kLogSavesPerReason = 3;               // at once

// The paths are built in advance, because a signal handler cannot allocate.
struct DaemonLog {
  const std::string run_dir;
  const std::string data_dir;
  const std::string marker;
  const std::string current = run_dir + kDaemonLogFile;
  const std::string rotated = current + ".1";
  const std::string earlier = run_dir + kEarlierLogFile;
  const std::string allowance = current + ".saves";
  const std::string saved = data_dir + kDaemonLogFile;
  const std::string saving = saved + ".tmp";
  const pid_t process = ::getpid();
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  RotatingLog file{current, kRunLogBytesMax};
};

DaemonLog* daemon_log = nullptr;  // never freed: a job may outlive main()
thread_local DaemonLogListener* daemon_log_listener = nullptr;

Fd open_log_file(const std::string& path, int flags) {
  return Fd(::open(path.c_str(), flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600));
}

off_t log_file_size(const Fd& file) {
  return std::max<off_t>(::lseek(file.get(), 0, SEEK_END), 0);
}

// Copies the whole lines among the last `bytes`. A missing file has none.
bool copy_last_lines(const Fd& from, off_t bytes, const Fd& to) {
  const off_t end = log_file_size(from);
  bool is_in_cut_line = end > bytes;
  std::array<char, 1024> buffer;
  for (off_t at = std::max<off_t>(end - bytes, 0); at < end;) {
    const ssize_t got = ::pread(from.get(), buffer.data(), buffer.size(), at);
    if (got <= 0) break;
    at += got;
    std::string_view text(buffer.data(), static_cast<size_t>(got));
    for (; is_in_cut_line && !text.empty(); text.remove_prefix(1))
      is_in_cut_line = text.front() != '\n';
    if (::write(to.get(), text.data(), text.size()) != std::ssize(text)) return false;
  }
  return true;
}

bool copy_ends_of_runs(const Fd& to) {
  const Fd current = open_log_file(daemon_log->current, O_RDONLY);
  return copy_last_lines(open_log_file(daemon_log->earlier, O_RDONLY), kSavedBytesOfEarlierRuns,
                         to) &&
         copy_last_lines(open_log_file(daemon_log->rotated, O_RDONLY),
                         kSavedBytesOfRun - log_file_size(current), to) &&
         copy_last_lines(current, kSavedBytesOfRun, to);
}

void add_log_line(std::string_view line) {
  const MutexLock lock(daemon_log->mutex);
  daemon_log->file.write_line(line.substr(0, kRunLogLineBytesMax));
}

void add_log_text_without_lock(std::string_view text) {
  const Fd file = open_log_file(daemon_log->current, O_WRONLY | O_APPEND);
  static_cast<void>(!::write(file.get(), text.data(), text.size()));
}

void write_daemon_log_line(Level level, std::string_view text) {
  const std::string line = join({{&"EWID"[static_cast<int>(level)], 1}, " ", text});
  static_cast<void>(std::fprintf(stderr, "%s\n", line.c_str()));
  add_log_line(line);
  if (daemon_log_listener != nullptr) daemon_log_listener->on_line_logged(level);
}

// A process that hangs on a disk cannot be killed, and would keep the pid file and the ports from
// the next daemon. So a child without descriptors saves. fork() would take the locks of malloc.
void save_log_in_child() {
  if (take_log_save_allowance(LogSaveReason::kExit) > Duration()) return;
  const auto child = static_cast<pid_t>(::syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0));
  if (child == 0) {
    constexpr long kCloseRange = 436;  // since Linux 5.9, on all architectures
    rlimit files{};
    if (::syscall(kCloseRange, 0, ~0U, 0) != 0) ::getrlimit(RLIMIT_NOFILE, &files);
    for (rlim_t fd = 0; fd < files.rlim_cur; ++fd)
      ::close(static_cast<int>(fd));
    save_daemon_log();
    ::_exit(0);
  }
  for (int ms = 0; child > 0 && ms < 2000 && ::waitpid(child, nullptr, WNOHANG) == 0; ms += 2)
    ::poll(nullptr, 0, 2);
}

}  // namespace

void start_daemon_log(const std::string& run_dir,
                      const std::string& data_dir,
                      const std::string& marker) {
  daemon_log = new DaemonLog{run_dir, data_dir, marker};
  const std::string next = daemon_log->earlier + ".tmp";
  const Fd to = open_log_file(next, O_WRONLY | O_CREAT | O_TRUNC);
  if (::access(daemon_log->current.c_str(), F_OK) == 0) {
    copy_ends_of_runs(to);
  } else {
    copy_last_lines(open_log_file(daemon_log->saved, O_RDONLY),
                    kSavedBytesOfEarlierRuns + kSavedBytesOfRun, to);
  }
  static_cast<void>(std::rename(next.c_str(), daemon_log->earlier.c_str()));
  ::unlink(daemon_log->current.c_str());
  ::unlink(daemon_log->rotated.c_str());
  add_log_line("I daemon: starting pid=" + std::to_string(daemon_log->process));
  set_log_sink(write_daemon_log_line);
  set_assertion_sink(add_log_text_without_lock);
}

void listen_to_daemon_log(DaemonLogListener* listener) {
  daemon_log_listener = listener;
}

// A token bucket. Its file has the time since boot at which it is full again.
Duration take_log_save_allowance(LogSaveReason reason) {
  timespec clock{};
  ::clock_gettime(CLOCK_MONOTONIC, &clock);
  const Duration now = seconds(clock.tv_sec);
  const auto burst_of = [](LogSaveReason each) {
    return kLogSaveInterval * kLogSavesPerReason * static_cast<int>(each);
  };
  const Fd file = open_log_file(daemon_log->allowance, O_RDWR | O_CREAT);
  Duration full;
  static_cast<void>(!::pread(file.get(), &full, sizeof full, 0));
  // A later time is from another boot, in a run directory that is not volatile.
  if (full < now || full > now + burst_of(LogSaveReason::kExit)) full = now;
  full = full + kLogSaveInterval;
  if (full > now + burst_of(reason)) return full - now - burst_of(reason);
  return ::pwrite(file.get(), &full, sizeof full, 0) > 0 ? Duration() : kLogSaveInterval;
}

void save_daemon_log() {
  if (::access(daemon_log->marker.c_str(), F_OK) != 0) return;
  ::unlink(daemon_log->saving.c_str());
  const Fd file = open_log_file(daemon_log->saving, O_WRONLY | O_CREAT | O_EXCL);
  if (!file.valid()) return;
  if (copy_ends_of_runs(file) && ::fsync(file.get()) == 0 &&
      std::rename(daemon_log->saving.c_str(), daemon_log->saved.c_str()) == 0) {
    ::fsync(Fd(::open(daemon_log->data_dir.c_str(), O_RDONLY | O_CLOEXEC)).get());
  } else {
    ::unlink(daemon_log->saving.c_str());
  }
}

void end_daemon_log(std::string_view line) {
  if (daemon_log == nullptr) return;
  add_log_line(line);
  save_log_in_child();
}

void end_daemon_log_in_signal_handler(int signal) {
  if (daemon_log == nullptr || daemon_log->process != ::getpid()) return;
  const char number[] = {static_cast<char>('0' + signal / 10), static_cast<char>('0' + signal % 10),
                         '\n'};
  add_log_text_without_lock("E daemon: crashed signal=");
  add_log_text_without_lock(std::string_view(number, sizeof number).substr(signal < 10 ? 1 : 0));
  save_log_in_child();
}

}  // namespace coracle::port_linux
