// SPDX-License-Identifier: GPL-2.0-or-later
// Does for the daemon what coracle.service asks of systemd, where init does none of it: restarts
// it after a failure, keeps its log, protects it from the OOM killer, and listens for READY=1 and
// WATCHDOG=1 of sd_notify(3). It ends when the daemon exits with status 0 (stopped) or 2 (invalid
// configuration), and on SIGTERM, which it passes on.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace coracle::port_linux {

struct SupervisorOptions {
  std::vector<std::string> command;  // [0] is an absolute path
  std::string run_directory;         // exists
  std::string log_path;
  Duration watchdog_timeout;
  Duration ready_timeout;  // how long start_supervisor() waits
};

// Forks the supervisor into the background; call it while the process has no threads. True: the
// daemon is ready. False: it is still starting. The error has the last output of a daemon that
// exited instead, and is kBadRequest if the supervisor has given up.
Result<bool> start_supervisor(const SupervisorOptions& options);

std::string supervisor_pid_path(const std::string& run_directory);
// One line for people, which begins with kDaemonRunning while the daemon is ready.
std::string supervisor_state_path(const std::string& run_directory);
inline constexpr std::string_view kDaemonRunning = "running";

}  // namespace coracle::port_linux
