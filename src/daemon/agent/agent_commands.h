// SPDX-License-Identifier: GPL-2.0-or-later
// What an agent answers on its control socket.
#pragma once

#include <string>
#include <vector>

#include "control/control.h"
#include "control/image_control.h"
#include "control/stop_control.h"
#include "daemon/agent/remote_node.h"

namespace coracle::daemon {

class AgentCommands final : control::ControlSite {
 public:
  AgentCommands(AgentState& state, ApiConnection& connection, RemoteNode& node)
      : state_(state),
        connection_(connection),
        node_(node) {}

  Result<> listen();

 private:
  void on_command(uint64_t token, const std::vector<std::string>& words) override;
  Result<std::string> answer(const std::vector<std::string>& words);
  Result<std::string> health();
  std::string status();

  AgentState& state_;
  ApiConnection& connection_;
  RemoteNode& node_;
  control::ControlServer control_{*this};
  control::ImageControl images_{control_};
  control::StopControl stops_{control_, state_.config.shutdown_grace_period};
};

}  // namespace coracle::daemon
