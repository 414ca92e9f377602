// SPDX-License-Identifier: GPL-2.0-or-later
// Whether this node can start a container. `coracle check container` tries it in a process of its
// own: when the node starts, while Pods fail to start, and until it works again. A failure makes
// the Node NotReady.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "config/config.h"
#include "node/agent.h"
#include "port/linux/machine.h"
#include "port/process.h"

namespace coracle::daemon {

class RuntimeCheck final : port::ProcessEvents {
 public:
  RuntimeCheck(port_linux::Machine& machine, const Config& config, node::Agent& agent);

  RuntimeCheck(const RuntimeCheck&) = delete;
  RuntimeCheck& operator=(const RuntimeCheck&) = delete;

  Result<> outcome() const;

 private:
  void on_lease_tick();
  void on_output(std::string_view bytes) override;
  void on_exit(int code, int signal) override;
  void start();
  void report(const std::string& cause);

  port_linux::Machine& machine_;
  const Config& config_;
  node::Agent& agent_;
  std::unique_ptr<port::Process> process_;
  std::string output_;
  std::optional<std::string> problem_;  // unset before the first result
  bool is_running_ = false;
  Mono started_;
  Backoff pause_{seconds(5), minutes(5)};
  Handle subscription_;
};

}  // namespace coracle::daemon
