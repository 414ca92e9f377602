// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/run_program.h"

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "port/linux/os_error.h"

namespace coracle::cli {

namespace {

constexpr size_t kProgramOutputBytesMax = 4 * 1024 * 1024;

Result<pid_t> start_program(ProgramCall& call, int output) {
  std::vector<char*> arguments;
  std::vector<char*> environment;
  for (std::string& argument : call.arguments)
    arguments.push_back(argument.data());
  for (std::string& variable : call.environment)
    environment.push_back(variable.data());
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    const std::string_view variable = *inherited;
    const auto replaces = [&](const std::string& own) {
      return own.starts_with(variable.substr(0, variable.find('=') + 1));
    };
    if (std::ranges::none_of(call.environment, replaces)) environment.push_back(*inherited);
  }
  arguments.push_back(nullptr);
  environment.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  if (!call.keeps_input)
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  pid_t pid = 0;
  const int error =
      ::posix_spawnp(&pid, arguments[0], &actions, nullptr, arguments.data(), environment.data());
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return port_linux::os_error(error, call.arguments[0]);
  return pid;
}

}  // namespace

Result<std::string> run_program(ProgramCall call) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return port_linux::os_error(errno, "pipe");
  port_linux::Fd from(ends[0]);
  port_linux::Fd to(ends[1]);
  const pid_t pid = TRY(start_program(call, call.waits ? to.get() : STDERR_FILENO));
  std::string output;
  if (!call.waits) return output;
  to.reset();
  char buffer[4096];
  for (ssize_t got = 0; output.size() <= kProgramOutputBytesMax &&
                        (got = ::read(from.get(), buffer, sizeof buffer)) > 0;)
    output.append(buffer, static_cast<size_t>(got));
  from.reset();
  int status = 0;
  if (::waitpid(pid, &status, 0) != pid || status != 0 || output.size() > kProgramOutputBytesMax)
    return fail(Code::kUnavailable, call.arguments[0] + " has failed");
  return output;
}

}  // namespace coracle::cli
