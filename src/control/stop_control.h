// SPDX-License-Identifier: GPL-2.0-or-later
// The daemon's side of `coracle stop`. The request is `stop [GRACE_PERIOD]`. The daemon stops its
// Pods, sends a notice every second meanwhile, answers with their number, and exits. It does so
// even if the client has left.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "control/control.h"
#include "node/api/shutdown.h"

namespace coracle::node {
class Agent;
}

namespace coracle::control {

// The value of the option shutdown-grace-period; empty is the default.
Result<Duration> parse_shutdown_grace_period(std::string_view text);

class StopControl final : node::ShutdownListener {
 public:
  StopControl(ControlReplies& replies, std::string grace_period)
      : replies_(replies),
        grace_period_(std::move(grace_period)) {}

  // False: another request. `agent` is null while this daemon runs no Pods.
  bool take(uint64_t token, const std::vector<std::string>& words, node::Agent* agent);

 private:
  void on_shutdown_progress() override;
  void on_shutdown_finished(size_t pods_stopped) override;

  ControlReplies& replies_;
  const std::string grace_period_;
  std::vector<uint64_t> clients_;
};

}  // namespace coracle::control
