// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/daemon_commands.h"

#include <memory>
#include <utility>

#include "api/quarantine/quarantine.h"
#include "base/blocking.h"
#include "base/bytes.h"
#include "base/log.h"
#include "budget/budget.h"
#include "cluster/startup/daemon_status.h"
#include "config/image_settings.h"
#include "config/memory_budget.h"
#include "control/health.h"
#include "daemon/agent/agent_daemon.h"
#include "daemon/server/node_only_server.h"
#include "daemon/server/server.h"
#include "node/disk/start_reserve.h"
#include "node/memory_limit.h"
#include "port/linux/problem_log.h"
#include "port/linux/service/fatal_signals.h"
#include "port/linux/service/mapped_file.h"
#include "port/linux/service/watchdog.h"
#include "port/save.h"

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
  port_linux::on_fatal_signal(api::note_crash);
}

Result<Level> log_level(const std::string& text) {
  if (text == "error") return Level::kError;
  if (text == "warn") return Level::kWarn;
  if (text == "info") return Level::kInfo;
  if (text == "debug") return Level::kDebug;
  return fail(Code::kBadRequest, join({"log-level: invalid value \"", text,
                                       "\": expected error, warn, info or debug"}));
}

struct Ending {
  Result<> failure;
  bool restarts = false;
};

// An error: it did not start.
template <class Daemon>
Result<Ending> run_once(port_linux::Machine& machine,
                        port_linux::Watchdog& watchdog,
                        const Config& config) {
  Daemon daemon(machine, config);
  TRY(daemon.start());
  watchdog.set_ready();
  node::fill_start_reserve(machine.disk(), config.data_dir);
  cluster::remove_daemon_status(machine.disk(), config.run_dir);
  machine.trim_memory_when_quiet();
  const RunningLoop running(config.data_dir, config.run_dir);
  machine.measure_turns();
  machine.run();
  return Ending{daemon.failure(), daemon.moved()};
}

Result<Ending> run_role(std::string_view command,
                        port_linux::Machine& machine,
                        port_linux::Watchdog& watchdog,
                        const Config& config) {
  if (command != "server") return run_once<AgentDaemon>(machine, watchdog, config);
  if (NodeOnlyServer::is_needed(machine.disk(), config))
    return run_once<NodeOnlyServer>(machine, watchdog, config);
  return run_once<Server>(machine, watchdog, config);
}

}  // namespace

// Until a signal ends it. After a change of its address or its disk, it begins anew in this
// process.
Result<int> run_daemon(std::string_view command, const Config& config) {
  set_log_level(TRY(log_level(config.log_level)));
  port_linux::collect_problems();
  TRY(control::parse_shutdown_grace_period(config.shutdown_grace_period));
  std::unique_ptr<port_linux::PidFile> pid_file;
  bool has_retried_damage = false;
  while (!port_linux::was_asked_to_stop()) {
    port_linux::Machine machine({config.shim, config.crun});
    port_linux::Watchdog watchdog(machine.clock());
    if (pid_file != nullptr) watchdog.set_ready();  // in an earlier round
    machine.set_memory_budget(TRY(memory_budget_bytes(config, machine.disk())));
    machine.budget().request_bytes_max =
        budget::request_bytes_max(node::daemon_memory_limit(machine.disk()));
    TRY(check_image_settings(machine.disk(), config));
    TRY(machine.disk().make_directories(config.run_dir, 0755));
    if (pid_file == nullptr) {
      pid_file = TRY(port_linux::PidFile::take(config.pid_file));
      start_quarantine(machine.disk(), config);
    }
    node::make_room_to_start(machine.disk(), config.data_dir);
    // On a disk that refuses this, each file is still complete, and pki/rotation.json decides.
    static_cast<void>(port::recover_save(machine.disk(), config.data_dir + "/pki"));
    const auto [failure, restarts] = TRY(run_role(command, machine, watchdog, config));
    // A store that is damaged, or older than the leader knows it, is rebuilt by the next start.
    if (!failure && failure.error().code == Code::kCorrupt &&
        !std::exchange(has_retried_damage, true))
      continue;
    if (!failure) return failure.error();
    if (!restarts) break;
  }
  return 0;
}

}  // namespace coracle::daemon
