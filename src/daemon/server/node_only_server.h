// SPDX-License-Identifier: GPL-2.0-or-later
// One of several servers whose data directory is read-only. It cannot open its store, so it runs as
// an agent of the others until the directory is writable again. It stays a member, and silent.
#pragma once

#include <memory>

#include "daemon/agent/agent_daemon.h"
#include "node/disk/disk_monitor.h"

namespace coracle::daemon {

class NodeOnlyServer final : node::DiskMonitorListener, port::Alarm {
 public:
  // Whether a server with this configuration has to start as one.
  static bool is_needed(port::Disk& disk, const Config& config);

  NodeOnlyServer(port_linux::Machine& machine, const Config& config);

  Result<> start();
  Result<> failure() const { return agent_->failure(); }
  bool moved() const { return is_writable_ || agent_->moved(); }  // to be started anew

 private:
  void on_data_disk_changed() override {}
  void on_data_disk_probed() override;
  void on_alarm(port::Timer& timer) override;

  port_linux::Machine& machine_;
  const Config& config_;
  node::DiskMonitor monitor_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<AgentDaemon> agent_;
  bool is_writable_ = false;
};

}  // namespace coracle::daemon
