// SPDX-License-Identifier: GPL-2.0-or-later
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "cli/cli.h"
#include "daemon/daemon_commands.h"
#include "daemon/option_checks.h"

extern "C" char** environ;  // NOLINT: the name is POSIX's

namespace {

// Containers inherit the daemon's limits, and init systems give it 1024 open files. The soft limit
// stays moderate, because some programs close every descriptor up to it.
void raise_open_files_limit() {
  constexpr rlim_t kSoft = 65'536;
  constexpr rlim_t kHard = 1'048'576;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  for (const rlim_t hard : {std::max(kHard, limit.rlim_max), limit.rlim_max}) {
    const rlimit raised{std::max(limit.rlim_cur, std::min(kSoft, hard)), hard};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) return;
  }
}

// Otherwise the next file that is opened takes the place of a closed stream. They are read-only, so
// that writing to a closed stream still fails.
void occupy_closed_standard_streams() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDONLY) < 0) open("/", O_RDONLY);
  }
}

}  // namespace

int main(int count, char** values) {
  occupy_closed_standard_streams();
  raise_open_files_limit();
  const std::vector<std::string> arguments(values + 1, values + count);
  std::vector<std::pair<std::string, std::string>> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const size_t equals = text.find('=');
    if (text.starts_with("CORACLE_") && equals != std::string_view::npos) {
      environment.emplace_back(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return coracle::cli::run_command_line(
      arguments, environment, {coracle::daemon::run_daemon, coracle::daemon::check_configuration});
}
