// SPDX-License-Identifier: GPL-2.0-or-later
// One of several servers whose data directory is read-only. It cannot open its store, so it runs as
// an agent of the others until the directory is writable again. It stays a member, and silent.
#pragma once

#include <memory>

#include "daemon/agent/agent_daemon.h"
#include "node/disk/disk_monitor.h"

namespace coracle::daemon {

class NodeOnlyServer final : public Role, node::DiskMonitorListener, port::Alarm {
 public:
  // Whether a server with this configuration has to start as one.
  static bool is_needed(port::Disk& disk, const Config& config);

  NodeOnlyServer(Platform& machine, const Config& config, LifecycleInputs& inputs);

  Result<Input> perform(Effect effect) override;
  void on_links_changed() override { agent_.on_links_changed(); }

 private:
  Result<Input> inspect();
  void on_data_disk_changed() override {}
  void on_data_disk_probed() override;
  void on_alarm(port::Timer& timer) override;

  Platform& machine_;
  const Config& config_;
  node::DiskMonitor monitor_;
  std::unique_ptr<port::Timer> timer_;
  LifecycleInputs& inputs_;
  AgentDaemon agent_;
};

}  // namespace coracle::daemon
