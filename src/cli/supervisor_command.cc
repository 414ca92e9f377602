// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle supervisor`: starts, stops and queries the supervisor, for the init script.
#include "cli/supervisor_command.h"

#include <cstdlib>

#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/service/pid_file_owner.h"
#include "port/linux/service/supervisor.h"

namespace coracle::cli {

namespace {

constexpr Duration kReadyTimeout = seconds(10);  // the rest of the boot waits as long
constexpr Duration kDaemonExitTimeout = seconds(30);
constexpr Duration kSupervisorExitTimeout = seconds(35);  // it kills its daemon after 30 s

// The exit codes of the LSB for `status`.
constexpr int kStatusRunning = 0;
constexpr int kStatusNotReady = 1;
constexpr int kStatusStopped = 3;

Result<Duration> watchdog_timeout() {
  constexpr uint64_t kSecondsMax = 86'400;
  const char* text = std::getenv("WATCHDOG_SEC");
  if (text == nullptr || *text == '\0') return seconds(30);
  const auto count = parse_unsigned(text);
  if (count && *count > 0 && *count <= kSecondsMax) return seconds(static_cast<int64_t>(*count));
  return fail(Code::kBadRequest, join({"WATCHDOG_SEC: invalid value \"", text,
                                       "\": expected a number of seconds from 1 to 86400"}));
}

// The options that locate the daemon are passed on. It reads all others by itself.
Result<std::vector<std::string>> daemon_command(port::Disk& disk, const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::string role = arguments.positional.size() > 1 ? arguments.positional[1] : "start";
  if (role != "start" && role != "server" && role != "agent")
    return fail(Code::kBadRequest, join({"invalid role \"", role, "\": expected server or agent"}));
  const auto self = TRY(disk.tree("/proc/self"));
  const std::string pid_file = TRY(absolute_path(disk, config.pid_file));
  std::vector<std::string> command{TRY(self->read_link("exe")), role,
                                   "--data-dir=" + config.data_dir, "--run-dir=" + config.run_dir,
                                   "--pid-file=" + pid_file};
  if (config.config != Config().config)
    command.push_back("--config=" + TRY(absolute_path(disk, config.config)));
  return command;
}

Result<int> start_supervised(const Arguments& arguments) {
  const Config& config = arguments.config;
  if (port_linux::pid_file_owner(port_linux::supervisor_pid_path(config.run_dir)) ||
      port_linux::pid_file_owner(config.pid_file)) {
    print("already started\n");
    return 0;
  }
  port_linux::RealDisk disk;
  const std::string log =
      config.log_file.empty() ? config.run_dir + "/coracle.log" : config.log_file;
  const std::string log_path = TRY(absolute_path(disk, log));
  const Duration timeout = TRY(watchdog_timeout());
  const port_linux::SupervisorOptions options{.command = TRY(daemon_command(disk, arguments)),
                                              .run_directory = config.run_dir,
                                              .log_path = log_path,
                                              .watchdog_timeout = timeout,
                                              .ready_timeout = kReadyTimeout};
  TRY(disk.make_directories(config.run_dir, 0755));
  if (!TRY(port_linux::start_supervisor(options))) print(join({"not ready yet; see ", log, "\n"}));
  return 0;
}

int print_supervisor_status(const Config& config) {
  const auto state =
      port_linux::RealDisk().read_file(port_linux::supervisor_state_path(config.run_dir), 8192);
  if (port_linux::pid_file_owner(port_linux::supervisor_pid_path(config.run_dir))) {
    print(state ? *state : "starting\n");
    const bool is_ready = state && state->starts_with(port_linux::kDaemonRunning);
    return is_ready ? kStatusRunning : kStatusNotReady;
  }
  if (const auto pid = port_linux::pid_file_owner(config.pid_file)) {
    print(join({"running (pid ", std::to_string(*pid), ") without this supervisor\n"}));
    return kStatusRunning;
  }
  print(state && state->starts_with("stopped") ? *state : "stopped\n");
  return kStatusStopped;
}

}  // namespace

Result<bool> stop_daemon_and_supervisor(const Config& config) {
  const bool was_supervised = TRY(port_linux::terminate_pid_file_owner(
      port_linux::supervisor_pid_path(config.run_dir), kSupervisorExitTimeout));
  return TRY(port_linux::terminate_pid_file_owner(config.pid_file, kDaemonExitTimeout)) ||
         was_supervised;
}

Result<int> run_supervisor(const Arguments& arguments) {
  const std::string& subcommand = arguments.positional[0];
  if (subcommand == "start") return start_supervised(arguments);
  if (subcommand == "status") return print_supervisor_status(arguments.config);
  TRY(stop_daemon_and_supervisor(arguments.config));
  return 0;
}

}  // namespace coracle::cli
