// SPDX-License-Identifier: GPL-2.0-or-later
// The real machine, for one run of the daemon.
#pragma once

#include <optional>
#include <string>

#include "base/blocking.h"
#include "control/runtime_version.h"
#include "daemon/commands/command_processes.h"
#include "daemon/platform.h"
#include "port/linux/freezer.h"
#include "port/linux/machine.h"
#include "port/linux/netlink/isolated_network.h"
#include "port/linux/service/watchdog.h"

namespace coracle::daemon {

class LinuxPlatform final : public Platform, port_linux::SignalEvents, port_linux::LinkEvents {
 public:
  LinuxPlatform(port_linux::Machine& machine, const Config& config, bool is_restart);

  void use_isolation(const port_linux::IsolatedNetwork& isolation) { isolation_ = &isolation; }
  void run();  // the event loop, until end_run()

  budget::Budget& budget() override { return machine_.budget(); }
  port::DatagramNetwork& datagrams() override { return machine_.datagrams(); }
  void discard_free_space(const std::string& directory, Callback<Result<>> done) override;
  port::FileWatcher& files() override { return machine_.files(); }
  port::Freezer& freezer() override { return port_linux::cgroup_freezer(); }
  port::FrameNetwork& frames() override { return machine_.frames(); }
  port::HostNetwork& host_network() override { return machine_.host_network(); }
  port::Redirect& redirect() override { return machine_.redirect(); }
  streams::CommandRunner* commands() override { return &commands_; }
  Result<> listen_on_host(http::Server& server, const port::Endpoint& at) override;
  void query_runtime(Callback<> done) override;
  std::unique_ptr<LocalNode> make_node(const Config& config) override;
  void on_phase(Phase phase) override;
  Result<> watch(PlatformEvents& events) override;
  void announce_ready() override;
  void end_run() override { machine_.stop(); }

 private:
  void on_signal(int signal) override;
  void on_links_changed() override { events_->on_links_changed(); }

  port_linux::Machine& machine_;
  const Config& config_;
  const port_linux::IsolatedNetwork* isolation_ = nullptr;
  port_linux::Watchdog watchdog_;
  control::RuntimeVersionQuery runtime_query_;
  CommandProcesses commands_{machine_, config_};
  std::string runtime_version_ = "unknown";
  PlatformEvents* events_ = nullptr;
  std::optional<RunningLoop> running_;
};

}  // namespace coracle::daemon
