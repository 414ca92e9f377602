// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/daemon_run.h"

#include "cluster/startup/daemon_status.h"
#include "daemon/agent/agent_daemon.h"
#include "daemon/node_network.h"
#include "daemon/server/node_only_server.h"
#include "daemon/server/server.h"
#include "node/disk/start_reserve.h"
#include "port/save.h"

namespace coracle::daemon {

DaemonRun::DaemonRun(Lifecycle& lifecycle, Platform& platform, const Config& config)
    : lifecycle_(lifecycle),
      platform_(platform),
      config_(config) {
  ASSERT(lifecycle.phase() == Phase::kIdle);
  post(Input::kStart, {});
}

DaemonRun::~DaemonRun() {
  role_.reset();
}

void DaemonRun::post(Input input, Error error) {
  inputs_.emplace_back(input, std::move(error));
  platform_.clock().at_turn_end(*this);
}

void DaemonRun::on_links_changed() {
  if (lifecycle_.phase() != Phase::kIdle && lifecycle_.phase() != Phase::kStopped)
    role_->on_links_changed();
}

// The result of an effect comes before what was posted while it ran.
void DaemonRun::on_turn_end() {
  while (!inputs_.empty()) {
    const Phase before = lifecycle_.phase();
    const Effect effect = lifecycle_.step(inputs_.front().first, std::move(inputs_.front().second));
    inputs_.pop_front();
    if (lifecycle_.phase() == before) continue;
    platform_.on_phase(lifecycle_.phase());
    Result<Input> result = perform(effect);
    if (!result)
      inputs_.emplace_front(Input::kFailed, std::move(result).error());
    else if (*result != Input::kNone)
      inputs_.emplace_front(*result, Error());
  }
}

Result<Input> DaemonRun::perform(Effect effect) {
  switch (effect) {
    case Effect::kNone:
      return Input::kNone;
    case Effect::kInspect:
      TRY(prepare_directories());
      role_ = make_role();
      return role_->perform(effect);
    case Effect::kQueryRuntime:
      platform_.query_runtime([this] { post(Input::kRuntimeKnown, {}); });
      return Input::kNone;
    case Effect::kStartServices:
      // Until now a signal ends the process at once, even if the start hangs on a disk.
      TRY(platform_.watch(*this));
      return role_->perform(effect);
    case Effect::kAnnounceReady:
      node::fill_start_reserve(platform_.disk(), config_.data_dir);
      cluster::remove_daemon_status(platform_.disk(), config_.run_dir);
      platform_.announce_ready();
      return Input::kNone;
    case Effect::kEndRun:
      platform_.end_run();
      return Input::kNone;
    default:
      return role_->perform(effect);
  }
}

Result<> DaemonRun::prepare_directories() {
  port::Disk& disk = platform_.disk();
  node::make_room_to_start(disk, config_.data_dir);
  // On a disk that refuses this, each file is still complete, and pki/rotation.json decides.
  static_cast<void>(port::recover_save(disk, config_.data_dir + "/pki"));
  return disk.make_directories(config_.run_dir, 0755);
}

std::unique_ptr<Role> DaemonRun::make_role() {
  LifecycleInputs& inputs = *this;
  if (config_.role != "server") return std::make_unique<AgentDaemon>(platform_, config_, inputs);
  if (NodeOnlyServer::is_needed(platform_.disk(), config_))
    return std::make_unique<NodeOnlyServer>(platform_, config_, inputs);
  return std::make_unique<Server>(platform_, config_, inputs);
}

}  // namespace coracle::daemon
