// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/option_checks.h"

#include "backup/server/backup_schedule.h"
#include "client/cache.h"
#include "cluster/network_files.h"
#include "cluster/tokens/first_token_window.h"
#include "config/device_settings.h"
#include "config/image_settings.h"
#include "config/layout.h"
#include "config/memory_budget.h"
#include "config/pod_settings.h"
#include "control/stop_control.h"
#include "daemon/daemon_commands.h"
#include "daemon/node_network.h"
#include "daemon/server/api_vip.h"
#include "daemon/server/server_config.h"
#include "network/api/listeners.h"
#include "node/cri/runtime_choice.h"
#include "port/linux/disk.h"
#include "port/linux/machine.h"

namespace coracle::daemon {
namespace {

Result<> check_node_options(const Config& config, port::Disk& disk) {
  node::AgentOptions options;
  TRY(apply_image_settings(config, options));
  TRY(apply_pod_settings(config, disk, options));
  TRY(device_options(config));
  TRY(node::parse_runtime_endpoint(config.container_runtime_endpoint));
  return {};
}

// Each port that an option chooses, against the table without it.
Result<> check_own_ports(const Config& config) {
  struct Choice {
    std::string_view option;
    std::string_view protocol;
    int64_t api::ListenerPorts::*port;
  };
  for (const Choice& choice :
       {Choice{"port", "TCP", &api::ListenerPorts::api},
        Choice{"vxlan-port", "UDP", &api::ListenerPorts::vxlan},
        Choice{"proxy-health-port", "TCP", &api::ListenerPorts::proxy_health}}) {
    api::ListenerPorts others = listener_ports(config);
    const int64_t port = std::exchange(others.*choice.port, 0);
    const std::string taken = api::reserved_port(others, client::Cache(), choice.protocol, port);
    // The ports of replicas are bound only when claims need them.
    if (!taken.empty() && !taken.ends_with("claims"))
      return fail(Code::kBadRequest, join({choice.option, ": it cannot be ", taken}));
  }
  return {};
}

Result<> check_server_options(const Config& config, port::Disk& disk) {
  if (const auto stat = disk.stat(config.write_kubeconfig);
      stat && stat->type == port::FileType::kDirectory)
    return fail(Code::kBadRequest,
                join({"write-kubeconfig: ", config.write_kubeconfig, " is not a regular file"}));
  TRY(ServerSettings::of(config));
  TRY(control::check_backup_options(config));
  if (config.join.empty()) TRY(cluster::first_tokens(config));
  return {};
}

}  // namespace

Result<> check_options(const Config& config) {
  port_linux::RealDisk disk;
  TRY(parse_log_level(config.log_level));
  TRY(control::parse_shutdown_grace_period(config.shutdown_grace_period));
  TRY(memory_budget_bytes(config, disk));
  TRY(check_image_settings(disk, config));
  TRY(check_network_options(config));
  if (!config.disable_agent) TRY(check_own_ports(config));
  const bool is_server = config.role == "server";
  if (!is_server || !config.disable_agent) TRY(check_node_options(config, disk));
  return is_server ? check_server_options(config, disk) : Result<>();
}

Result<> check_configuration(const Config& given) {
  TRY(check_options(given));
  port_linux::Machine machine;
  Config config = given;
  TRY(cluster::load_networks(machine.disk(), config));
  const Layout layout = TRY(make_layout(config, machine.disk(), machine.links()));
  if (config.role == "server") TRY(read_address_pool(config, &layout));
  return {};
}

}  // namespace coracle::daemon
