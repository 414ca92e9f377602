// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/daemon_start.h"

#include "api/network/address_pool.h"
#include "backup/api/s3_options.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cli/hardware_id.h"
#include "cluster/join/join_addresses.h"
#include "cluster/startup/daemon_status.h"
#include "cluster/startup/node_name.h"
#include "cluster/startup/startup_options.h"
#include "config/layout.h"
#include "config/node_taints.h"
#include "control/backup_schedule.h"
#include "port/linux/machine.h"
#include "port/linux/service/pid_file_owner.h"

namespace coracle::cli {

namespace {

Result<> prepare_daemon(std::string_view command, Config& config) {
  TRY(resolve_node_name(config));
  port_linux::Machine machine;
  TRY(cluster::resolve_startup_options(command, config, machine.disk(),
                                       backup::resolve_backup_options));
  for (const std::string& why : config.skipped)
    LOG(kWarn, "config: an option is ignored", kv("error", why));
  for (const std::string& warning : config.warnings)
    LOG(kWarn, "config: check this option", kv("warning", warning));
  return {};
}

// The part of a start's checks that changes nothing on the device.
Result<> check_option_values(Config config) {
  TRY(resolve_node_name(config));
  port_linux::Machine machine;
  TRY(make_layout(config, machine.disk(), machine.links()));
  TRY(node_taints_json(config.node_taint));
  if (!config.join.empty()) TRY(cluster::parse_join_addresses(config.join));
  if (config.role == "agent") return {};
  TRY(api::AddressPool::parse(config.load_balancer_pool).with("load-balancer-pool"));
  TRY(backup::resolve_backup_options(config, machine.disk()));
  return control::check_backup_options(config);
}

}  // namespace

void warn_about_invalid_values(const Config& config) {
  const Result<> valid = check_option_values(config);
  if (!valid && valid.error().code == Code::kBadRequest)
    print_error(join(
        {"warning: the daemon will refuse this configuration: ", valid.error().message, "\n"}));
}

Result<> resolve_node_name(Config& config) {
  port_linux::Machine machine;
  return cluster::choose_node_name(config, hardware_id(machine.disk()), machine.disk(),
                                   machine.random());
}

Result<int> start_daemon(std::string_view command, Config config, RunDaemon run_daemon) {
  const Result<> prepared = prepare_daemon(command, config);
  Result<int> code = prepared ? run_daemon(config) : prepared.error();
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
