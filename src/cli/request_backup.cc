// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/cli/commands.h"
#include "backup/controller/backup_controller.h"
#include "cli/command_table.h"
#include "cli/io/pause.h"
#include "cli/io/printable.h"
#include "cli/io/progress_bar.h"
#include "cli/remote_run.h"

namespace coracle::cli {
namespace {

constexpr Duration kRetryFor = minutes(3);  // A node or a leader has restarted by then.
constexpr Duration kRetryPause = seconds(2);

// The exit status of the command, or else why it is worth another attempt.
using Attempt = Result<int>;

// It replaces the operands in `words` by the series that have failed.
Attempt ask_writer(port_linux::Machine& machine,
                   const Config& config,
                   std::vector<std::string>& words) {
  ProgressBar progress;
  const std::string answer = TRY(control::ask_daemon(machine, control::control_path(config.run_dir),
                                                     words, {&progress, &ProgressBar::on_notice}));
  progress.erase();
  json::Tree tree;
  const json::Node outcome = TRY(tree.parse(answer));
  print(outcome["output"].string());
  static_cast<void>(std::fflush(stdout));
  if (!outcome["warnings"].string().empty())
    print_error(join({"warning: ", printable(outcome["warnings"].string()), "\n"}));
  const std::string error = printable(outcome["error"].string());  // Pods choose the file names.
  if (error.empty()) return 0;
  if (outcome["failed"].size() > 0) words.resize(1);
  for (const json::Node series : outcome["failed"])
    words.emplace_back(series.string());
  return fail(outcome["retry"].boolean() ? Code::kTimeout : Code::kConflict, error);
}

Attempt attempt_request(port_linux::Machine& machine,
                        const Arguments& arguments,
                        std::vector<std::string>& words) {
  const backup::Target target = TRY(cluster_target(machine, arguments.config));
  if (target.is_written_here) return ask_writer(machine, arguments.config, words);
  if (target.server.empty()) return fail(Code::kTimeout, "the cluster has no leader");
  Result<int> status = run_on_server(target.server, arguments);
  if (!status) status.error().code = Code::kTimeout;
  return status;
}

}  // namespace

std::string other_holder(const backup::Target& target) {
  return target.directory.empty() || target.is_written_here ? std::string() : target.server;
}

Result<int> run_on_server(const std::string& server, Arguments arguments) {
  arguments.config.node = server;
  const api::RemoteCommand& command =
      *api::find_remote_command("backup-" + arguments.positional[0]);
  return run_remotely(*find_verb("backup"), command, std::move(arguments), {})
      .with("server " + server);
}

Result<std::string> named_series(const Config& config, const std::string& claim) {
  if (claim.empty() || claim.find('/') != std::string::npos)
    return fail(Code::kBadRequest, "give only the claim's name, and its namespace with -n");
  return backup::claim_series(config.claim_namespace.empty() ? "default" : config.claim_namespace,
                              claim);
}

// A backup that the loss of a node or of the leader interrupts continues where it stopped.
Result<int> request_backup(const Arguments& arguments) {
  const std::vector<std::string>& operands = arguments.positional;
  const bool deletes = operands[0] == "delete";
  if (deletes && !backup::is_backup_id(operands[1]))
    return fail(Code::kBadRequest,
                join({"invalid ID \"", operands[1],
                      "\": `coracle backup list` shows the IDs of the backups"}));
  std::vector<std::string> words{
      std::string(deletes ? backup::kDeleteCommand : backup::kNowCommand)};
  if (deletes && arguments.config.force) words.emplace_back("force");
  if (operands.size() > 1)
    words.push_back(deletes ? operands[1] : TRY(named_series(arguments.config, operands[1])));
  port_linux::Machine machine;
  std::optional<Mono> give_up_at;
  for (std::string last_error;;) {
    const Mono began = machine.clock().now();
    Attempt status = attempt_request(machine, arguments, words);
    if (status || status.error().code != Code::kTimeout || deletes) return status;
    pause(machine, kRetryPause);
    const Mono now = machine.clock().now();
    if (!give_up_at || now - began > kRetryFor) give_up_at = now + kRetryFor;
    if (now >= *give_up_at) return status;
    if (std::exchange(last_error, status.error().message) != last_error)
      print_error(last_error + "; trying again\n");
  }
}

}  // namespace coracle::cli
