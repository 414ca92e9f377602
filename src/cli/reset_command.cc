// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle reset`: stops the node and erases what Coracle has stored on this device.
#include <cstdio>

#include <unistd.h>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/json_output.h"
#include "cli/reset/device_reset.h"
#include "cli/reset/reset_report.h"
#include "cluster/startup/node_name.h"
#include "config/option_values.h"
#include "control/control.h"
#include "json/tree.h"
#include "port/linux/disk.h"
#include "port/linux/machine.h"
#include "port/linux/service/pid_file_owner.h"

namespace coracle::cli {
namespace {

struct ServerStanding {
  std::string name;  // empty: no daemon has answered
  bool is_removed = false;
};

ServerStanding ask_standing(port_linux::Machine& machine, const Config& config) {
  const Result<std::string> text = ask_for_json(machine, config, {"standing"});
  json::Tree tree;
  if (!text || !tree.parse(*text)) return {};
  return {std::string(tree.root()["name"].string()), tree.root()["removed"].boolean()};
}

// Everything else can be made or fetched again.
Result<> confirm_losses(port_linux::Machine& machine, const Config& config) {
  std::vector<std::string> losses;
  if (!config.keep_claims) losses = DeviceReset(machine.disk(), config).claim_names();
  const bool has_claims = !losses.empty();
  if (cluster::has_server_state(machine.disk(), config.data_dir) &&
      !ask_standing(machine, config).is_removed) {
    losses.emplace_back(
        "this server's copy of the cluster state, its backups and their key; if the cluster is to "
        "go on, use `coracle node retire` instead");
  }
  if (machine.disk().stat(config.data_dir + "/former-server"))
    losses.emplace_back("the state of a cluster that this device has left");
  if (losses.empty()) return {};
  print("A reset erases for good:\n");
  for (const std::string& loss : losses)
    print(join({"  ", loss, "\n"}));
  print("Erase them? [y/N] ");
  static_cast<void>(std::fflush(stdout));
  char line[16] = "";
  const std::string answer =
      lower_case(trim(std::fgets(line, sizeof line, stdin) != nullptr ? line : ""));
  if (::isatty(STDIN_FILENO) == 0) print("\n");
  if (answer == "y" || answer == "yes") return {};
  return fail(Code::kConflict, join({"nothing was changed; --force answers yes",
                                     has_claims ? ", and --keep-claims spares the claims" : ""}));
}

Result<ResetOutcome> stop_and_erase(const Arguments& arguments, DeviceReset& reset) {
  TRY(run_stop(arguments).with("the reset is unfinished; run the command again"));
  return reset.finish();
}

void print_remains(const ResetOutcome& outcome) {
  if (!outcome.remains.empty()) print("Not erased:\n");
  for (const std::string& line : outcome.remains)
    print(join({"  ", line, "\n"}));
}

// The daemon has started this process for `coracle node retire`, and its streams end with the
// daemon. So it only leaves the cluster, and another process does the rest.
Result<int> begin_retirement(const Config& config, port_linux::Machine& machine) {
  struct Unwatched final : port::ProcessEvents {
    void on_exit(int, int) override {}
  } events;
  TRY(ResetReport::prepare(machine.disk(), config));
  if (cluster::has_server_state(machine.disk(), config.data_dir)) {
    const ServerStanding standing = ask_standing(machine, config);
    if (!standing.is_removed) {
      TRY(control::ask_daemon(machine, control::control_path(config.run_dir),
                              {"member", "remove", standing.name}));
    }
  }
  // The cluster knows no claim on this device. If the disk disagrees, one of the two is wrong.
  DeviceReset reset(machine.disk(), config);
  const bool keeps_claims = !config.force && reset.has_claim_directories();
  TRY(reset.begin(keeps_claims ? ResetScope::kAllButClaims : ResetScope::kEverything));
  port::SpawnOptions spawn;
  spawn.arguments = {"/proc/self/exe", "reset", "--retirement=" + config.retirement};
  for (char** variable = environ; *variable != nullptr; ++variable)
    spawn.environment.emplace_back(*variable);
  spawn.directory = ".";
  spawn.detached = true;
  TRY(machine.processes().spawn(spawn, events));
  return 0;
}

}  // namespace

Result<int> run_reset(const Arguments& arguments) {
  const Config& config = arguments.config;
  port_linux::RealDisk disk;
  DeviceReset reset(disk, config);
  if (const auto listed = disk.list(config.data_dir);
      !listed && listed.error().code != Code::kNotFound)
    return listed.error();
  if (!reset.has_data()) {
    if (port_linux::pid_file_owner(config.pid_file) ||
        (is_given(config, "data-dir") && !disk.stat(config.data_dir)))
      return fail(Code::kNotFound,
                  join({config.data_dir,
                        " holds no data of Coracle; give --data-dir as the daemon has it"}));
    print(join({config.data_dir, " holds no data of Coracle, so nothing was erased\n"}));
    return 0;
  }
  if (!reset.begun()) {
    port_linux::Machine machine;
    if (!config.retirement.empty()) return begin_retirement(config, machine);
    if (!config.force) TRY(confirm_losses(machine, config));
  }
  if (!reset.begun() || config.keep_claims)
    TRY(reset.begin(config.keep_claims ? ResetScope::kAllButClaims : ResetScope::kEverything));
  if (!config.retirement.empty()) {
    const Result<ResetReport> report = ResetReport::prepare(disk, config);
    const Result<ResetOutcome> outcome = stop_and_erase(arguments, reset);
    if (report) TRY(report->send(outcome));
    return outcome ? 0 : 1;
  }
  const ResetOutcome outcome = TRY(stop_and_erase(arguments, reset));
  print_remains(outcome);
  if (outcome.has_keys_left)
    return fail(Code::kConflict,
                "keys or Secrets may be left in a mount or behind a link; erase them");
  print("This device is reset. At its next start it is a new one.\n");
  return 0;
}

Result<> finish_interrupted_reset(const Config& config) {
  port_linux::RealDisk disk;
  DeviceReset reset(disk, config);
  if (!reset.begun() || port_linux::pid_file_owner(config.pid_file)) return {};
  print_error("finishing an interrupted reset of this device\n");
  print_remains(TRY(reset.finish()));
  return {};
}

}  // namespace coracle::cli
