// SPDX-License-Identifier: GPL-2.0-or-later
// One run of the daemon, from Input::kStart to Effect::kEndRun: passes inputs to the life cycle,
// and its effects to the role. Destroying it destroys all components, and stops no Pod.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "daemon/platform.h"
#include "daemon/role.h"

namespace coracle::daemon {

class DaemonRun final : LifecycleInputs, PlatformEvents, port::TurnEnd {
 public:
  // It begins in the next turn of the event loop.
  DaemonRun(Lifecycle& lifecycle, Platform& platform, const Config& config);
  ~DaemonRun();
  DaemonRun(const DaemonRun&) = delete;
  DaemonRun& operator=(const DaemonRun&) = delete;

 private:
  void post(Input input, Error error) override;
  void on_stop_requested() override { post(Input::kStopRequested, {}); }
  void on_links_changed() override;
  void on_turn_end() override;
  Result<Input> perform(Effect effect);
  Result<> prepare_directories();
  std::unique_ptr<Role> make_role();

  Lifecycle& lifecycle_;
  Platform& platform_;
  const Config& config_;
  std::deque<std::pair<Input, Error>> inputs_;
  std::unique_ptr<Role> role_;
};

}  // namespace coracle::daemon
