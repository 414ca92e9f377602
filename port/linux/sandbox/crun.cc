// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/sandbox/crun.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/blocking.h"
#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/mutex_lock.h"
#include "port/linux/os_error.h"
#include "port/linux/sandbox/sandbox.h"

namespace coracle::port_linux {
namespace {

// False if the writer stays silent for too long.
bool read_version_output(int from, std::string& text) {
  constexpr int kTimeoutMs = 10'000;
  constexpr size_t kBytesMax = 8192;
  std::array<char, 512> bytes;
  while (text.size() < kBytesMax) {
    pollfd input{from, POLLIN, 0};
    const int ready = ::poll(&input, 1, kTimeoutMs);
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return false;
    const ssize_t got = ::read(from, bytes.data(), bytes.size());
    if (got <= 0) break;
    text.append(bytes.data(), static_cast<size_t>(got));
  }
  return true;
}

Result<std::string> version_output(std::string program) {
  before_blocking_call("wait for crun");
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return os_error(errno, "pipe");
  const Fd from(ends[0]);
  Fd to(ends[1]);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (const int output : {STDOUT_FILENO, STDERR_FILENO})
    posix_spawn_file_actions_adddup2(&actions, to.get(), output);
  std::string flag = "--version";
  char* const arguments[] = {program.data(), flag.data(), nullptr};
  char* const environment[] = {nullptr};
  pid_t child = 0;
  const int error = ::posix_spawn(&child, arguments[0], &actions, nullptr, arguments, environment);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return os_error(error, program);
  to.reset();
  std::string text;
  const bool is_complete = read_version_output(from.get(), text);
  ::kill(child, SIGKILL);
  while (::waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
  if (!is_complete) return fail(Code::kTimeout, program + " --version: timed out");
  if (text.find(" version ") == std::string::npos)
    return fail(Code::kIo, join({program, " --version: ", trim(text)}));
  return text;
}

}  // namespace

Result<port::RuntimeFeatures> Crun::features() {
  const std::string program = path_.empty() ? TRY(find_program("crun")) : path_;
  const port::FileStat stat = TRY(RealDisk().stat(program));
  std::string file = join({program, " ", std::to_string(stat.inode), " ", std::to_string(stat.size),
                           " ", std::to_string(stat.modified.ns)});
  const MutexLock lock(mutex_);
  if (file == asked_file_) return features_;
  std::string text = TRY(version_output(program));
  std::ranges::replace(text, '\n', ' ');
  features_ = {has_word(text, ' ', "+CAP"), has_word(text, ' ', "+SECCOMP")};
  asked_file_ = std::move(file);
  return features_;
}

}  // namespace coracle::port_linux
