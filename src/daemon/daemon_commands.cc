// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/daemon_commands.h"

#include <memory>
#include <utility>

#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/log.h"
#include "budget/budget.h"
#include "cluster/recovery/data_format.h"
#include "cluster/startup/node_name.h"
#include "cluster/startup/rehearsal.h"
#include "config/memory_budget.h"
#include "control/health.h"
#include "daemon/daemon_run.h"
#include "daemon/linux_platform.h"
#include "daemon/log_saver.h"
#include "daemon/memory/kill_count.h"
#include "daemon/option_checks.h"
#include "node/host/memory_limit.h"
#include "port/linux/problem_log.h"
#include "port/linux/service/fatal_signals.h"
#include "port/linux/service/mapped_file.h"
#include "port/linux/service/process_memory.h"

namespace coracle::daemon {

namespace {

void start_quarantine(port::Disk& disk, const Config& config) {
  const Result<std::span<char>> memory =
      port_linux::map_memory_file(config.run_dir + "/quarantine", api::quarantine_bytes());
  if (!memory) {
    LOG(kInfo, "daemon: objects cannot be quarantined", kv("error", memory.error().message));
    return;
  }
  api::attach_quarantine(*memory, control::read_boot_id(disk), node::count_oom_kills(disk));
}

void start_log(const Config& config) {
  port_linux::start_daemon_log(config.run_dir, config.data_dir,
                               join({config.data_dir, cluster::kFormatFile}));
}

// For `coracle logs --previous`, unless the log is another daemon's.
void save_failure(const Config& config, const Error& error) {
  if (!port_linux::Machine().disk().make_directories(config.run_dir, 0755)) return;
  const Result<std::unique_ptr<port_linux::PidFile>> pid_file =
      port_linux::PidFile::take(config.pid_file);
  if (!pid_file) return;
  start_log(config);
  port_linux::end_daemon_log("E daemon: failed: " + error.message);
}

void note_fatal_signal(int signal) {
  api::note_crash();
  KillCount::note_crash();
  port_linux::end_daemon_log_in_signal_handler(signal);
}

Result<port_linux::IsolatedNetwork> isolate_rehearsal(const Config& config) {
  TRY(port_linux::Machine().disk().make_directories(config.run_dir, 0755));
  LOG(kInfo, "daemon: this is a rehearsal; the server and its Pods reach no network");
  return port_linux::IsolatedNetwork::enter(config.run_dir + cluster::kRehearsalNamespaceFile)
      .with("cannot isolate the rehearsal");
}

}  // namespace

Result<Level> parse_log_level(const std::string& text) {
  if (text == "error") return Level::kError;
  if (text == "warn") return Level::kWarn;
  if (text == "info") return Level::kInfo;
  if (text == "debug") return Level::kDebug;
  return fail(Code::kBadRequest, join({"log-level: invalid value \"", text,
                                       "\": expected error, warn, info or debug"}));
}

// Each run has a new machine, so that nothing of the one before, such as a hung job, delays it.
Result<int> run_daemon(const Config& given) {
  Config config = given;
  if (Result<> valid = check_options(config); !valid) {
    save_failure(config, valid.error());
    return std::move(valid).error();
  }
  set_log_level(TRY(parse_log_level(config.log_level)));
  port_linux::collect_problems();
  std::optional<port_linux::IsolatedNetwork> isolation;
  if (config.rehearsal) isolation.emplace(TRY(isolate_rehearsal(config)));
  std::unique_ptr<port_linux::PidFile> pid_file;
  std::optional<KillCount> kill_count;
  Lifecycle lifecycle;
  bool is_restart = false;
  while (lifecycle.phase() != Phase::kStopped && !port_linux::was_asked_to_stop()) {
    port_linux::Machine machine({config.shim, config.crun});
    LinuxPlatform platform(machine, config, is_restart);
    if (isolation) platform.use_isolation(*isolation);
    machine.set_memory_budget(TRY(memory_budget_bytes(config, machine.disk())));
    const uint64_t available = node::daemon_memory_limit(machine.disk());
    machine.budget().request_bytes_max = budget::request_bytes_max(available);
    machine.budget().process_bytes_max = available;
    machine.budget().process_fits_in = port_linux::fits_in_memory;
    machine.budget().heap_bytes = port_linux::anonymous_bytes;
    machine.budget().shares.divide(available, config.role == "server");
    if (config.memory_budget.empty())
      machine.budget().agent_bytes_max = budget::default_agent_bytes(available);
    TRY(machine.disk().make_directories(config.run_dir, 0755));
    if (pid_file == nullptr) {
      pid_file = TRY(port_linux::PidFile::take(config.pid_file));
      start_log(config);
      start_quarantine(machine.disk(), config);
      kill_count.emplace(machine.disk(), config.run_dir);
      port_linux::on_fatal_signal(note_fatal_signal);
    }
    machine.budget().memory_kills = kill_count->kills();
    LogSaver log_saver(machine);
    const DaemonRun run(lifecycle, platform, config);
    platform.run();
    is_restart = lifecycle.outcome().has_value();
    if (!is_restart && cluster::use_fallback_node_name(config, lifecycle.outcome().error()))
      lifecycle = {};
  }
  const Result<>& outcome = lifecycle.outcome();
  port_linux::end_daemon_log(outcome ? "I daemon: stopped"
                                     : "E daemon: failed: " + outcome.error().message);
  TRY(outcome);
  return 0;
}

}  // namespace coracle::daemon
