// SPDX-License-Identifier: GPL-2.0-or-later
// What the daemon needs of its machine and its process. The simulator has its own.
#pragma once

#include <memory>
#include <string>

#include "base/callback.h"
#include "budget/budget.h"
#include "cluster/host.h"
#include "config/config.h"
#include "daemon/lifecycle.h"
#include "port/datagrams.h"
#include "port/file_watch.h"
#include "port/frames.h"
#include "port/freezer.h"
#include "port/host_network.h"
#include "port/redirect.h"
#include "streams/command_runner.h"

namespace coracle::http {
class Server;
}

namespace coracle::daemon {

class LocalNode;

class PlatformEvents {
 public:
  virtual void on_stop_requested() = 0;
  virtual void on_links_changed() = 0;

 protected:
  ~PlatformEvents() = default;
};

class Platform : public cluster::Host {
 public:
  virtual budget::Budget& budget() = 0;
  virtual port::DatagramNetwork& datagrams() = 0;
  virtual port::FileWatcher& files() = 0;
  virtual port::Freezer& freezer() = 0;
  virtual port::FrameNetwork& frames() = 0;
  virtual port::HostNetwork& host_network() = 0;
  virtual port::Redirect& redirect() = 0;
  // Of that directory's disk. It runs in the background, because a card may need minutes.
  virtual void discard_free_space(const std::string&, Callback<Result<>>) {}
  virtual streams::CommandRunner* commands() { return nullptr; }
  // A rehearsal has a loopback interface of its own. This listens on the host's as well.
  virtual Result<> listen_on_host(http::Server&, const port::Endpoint&) { return {}; }

  // Finds the version of the container runtime, for the nodes that are made afterwards.
  virtual void query_runtime(Callback<> done) = 0;
  virtual std::unique_ptr<LocalNode> make_node(const Config& config) = 0;

  virtual void on_phase(Phase phase) = 0;  // before its effect
  virtual Result<> watch(PlatformEvents& events) = 0;
  virtual void announce_ready() = 0;  // From now on the event loop must not block.
  virtual void end_run() = 0;         // after this turn of the event loop

 protected:
  explicit Platform(cluster::Host host) : Host(host) {}
  ~Platform() = default;
};

}  // namespace coracle::daemon
