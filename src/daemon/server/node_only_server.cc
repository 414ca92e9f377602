// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/node_only_server.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/recovery/node_of_server.h"
#include "cluster/startup/node_name.h"
#include "daemon/server/store_failure_watch.h"

namespace coracle::daemon {

namespace {

constexpr Duration kProbeReadOnlyEvery = seconds(5);

}  // namespace

bool NodeOnlyServer::is_needed(port::Disk& disk, const Config& config) {
  return !config.disable_agent && cluster::has_server_state(disk, config.data_dir) &&
         node::is_read_only(disk, config.data_dir);
}

NodeOnlyServer::NodeOnlyServer(Platform& machine, const Config& config, LifecycleInputs& inputs)
    : machine_(machine),
      config_(config),
      monitor_(machine.clock(), machine.disk(), machine.queues(), config.data_dir, *this),
      timer_(machine.clock().timer(*this)),
      inputs_(inputs),
      agent_(machine, config, inputs) {}

Result<Input> NodeOnlyServer::perform(Effect effect) {
  if (effect == Effect::kInspect) return inspect();
  if (effect == Effect::kStartServices) {
    inputs_.post(Input::kDiskFails);
    timer_->arm(machine_.clock().now());
  }
  return agent_.perform(effect);
}

Result<Input> NodeOnlyServer::inspect() {
  Result<cluster::AgentIdentity> identity = cluster::load_node_identity(machine_, config_);
  if (!identity)
    return fail(Code::kIo, join({"the data directory ", config_.data_dir, " is read-only, and ",
                                 identity.error().message,
                                 ". Read `dmesg`, then `reboot` to check the file system; replace "
                                 "a failing card"}));
  LOG(kError, "daemon: the data directory is read-only; this server runs only its node");
  return agent_.prepare_as(std::move(*identity));
}

void NodeOnlyServer::on_alarm(port::Timer&) {
  monitor_.probe();
  timer_->arm(machine_.clock().now() + kProbeReadOnlyEvery);
}

void NodeOnlyServer::on_data_disk_probed() {
  if (monitor_.problem().message.empty()) return inputs_.post(Input::kDiskWorks);
  write_unwritable_status(machine_.disk(), config_, monitor_.problem(),
                          "It does not vote and serves no API, and running Pods go on");
}

}  // namespace coracle::daemon
