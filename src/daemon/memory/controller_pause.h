// SPDX-License-Identifier: GPL-2.0-or-later
// The second backstop of D26. A server that was killed for memory twice in a row starts without its
// scheduler and controllers, so that an administrator can delete the cause.
#pragma once

#include <memory>

#include "cluster/report/node_condition.h"
#include "daemon/memory/heap_guard.h"
#include "daemon/server/control_plane.h"

namespace coracle::daemon {

class ControllerPause final : port::Alarm {
 public:
  static bool is_due(const ServerState& state);

  ControllerPause(ServerState& state, ControlPlane& control_plane, HeapGuard& heap_guard);

 private:
  void on_alarm(port::Timer& timer) override;
  void resume();

  ServerState& state_;
  ControlPlane& control_plane_;
  HeapGuard& heap_guard_;
  cluster::NodeCondition condition_;
  std::unique_ptr<port::Timer> timer_;
  Mono paused_until_;
  uint64_t objects_at_start_ = 0;
  uint64_t objects_before_ = 0;
};

}  // namespace coracle::daemon
