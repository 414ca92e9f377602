// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/daemon_start.h"

#include "backup/api/s3_options.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cli/hardware_id.h"
#include "cluster/startup/daemon_status.h"
#include "cluster/startup/node_name.h"
#include "cluster/startup/startup_options.h"
#include "port/linux/machine.h"
#include "port/linux/service/pid_file_owner.h"

namespace coracle::cli {

namespace {

Result<> resolve_options(std::string_view command, Config& config) {
  TRY(resolve_node_name(config));
  port_linux::Machine machine;
  return cluster::resolve_startup_options(command, config, machine.disk(),
                                          backup::resolve_backup_options);
}

Result<> prepare_daemon(std::string_view command, Config& config) {
  TRY(finish_interrupted_reset(config));
  TRY(resolve_options(command, config));
  for (const std::string& why : config.skipped)
    LOG(kWarn, "config: an option is ignored", kv("error", why));
  for (const std::string& warning : config.warnings)
    LOG(kWarn, "config: check this option", kv("warning", warning));
  return {};
}

}  // namespace

// Other errors are of what may still come, such as an address or the token's file.
Result<> check_start(Config config, const Daemon& daemon) {
  Result<> valid = resolve_options("start", config);
  if (valid) valid = refuse_skipped_keys(config);
  if (valid) valid = daemon.check(config);
  if (valid || valid.error().code == Code::kBadRequest) return valid;
  print_error(join({"warning: the daemon cannot start yet: ", valid.error().message, "\n"}));
  return {};
}

Result<> resolve_node_name(Config& config) {
  port_linux::Machine machine;
  return cluster::choose_node_name(config, hardware_id(machine.disk()), machine.disk(),
                                   machine.random());
}

Result<int> start_daemon(std::string_view command, Config config, const Daemon& daemon) {
  const Result<> prepared = prepare_daemon(command, config);
  Result<int> code = prepared ? daemon.run(config) : prepared.error();
  port_linux::Machine machine;
  if (code)
    cluster::remove_daemon_status(machine.disk(), config.run_dir);
  else if (!port_linux::pid_file_owner(
               config.pid_file))  // else the status is that of another daemon
    cluster::write_daemon_status(machine.disk(), config.run_dir, {true, code.error().message});
  return code;
}

Result<> report_configuration(std::string_view command, const Config& config) {
  if (command == "check" || command == "status" || command == "token") {
    for (const std::string& warning : config.warnings)
      print_error(join({"warning: ", warning, "\n"}));
  }
  if (command == "check") return refuse_skipped_keys(config);
  for (const std::string& why : config.skipped)
    print_error(join({"warning: ", why, "\n"}));
  return {};
}

}  // namespace coracle::cli
