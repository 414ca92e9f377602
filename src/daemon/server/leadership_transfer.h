// SPDX-License-Identifier: GPL-2.0-or-later
// A leader that is about to stop passes its leadership on, so that the others need no election
// timeout.
#pragma once

#include <memory>

#include "daemon/role.h"
#include "port/clock.h"
#include "store/replication/membership.h"

namespace coracle::daemon {

class LeadershipTransfer final : port::Alarm {
 public:
  // Posts Input::kLeadershipReleased: at once if there is nothing to transfer, and after a second
  // at the latest.
  LeadershipTransfer(store::Membership& membership, port::Clock& clock, LifecycleInputs& inputs);
  LeadershipTransfer(const LeadershipTransfer&) = delete;
  LeadershipTransfer& operator=(const LeadershipTransfer&) = delete;

 private:
  void on_membership(const Result<>&) { inputs_.post(Input::kLeadershipReleased); }
  void on_alarm(port::Timer&) override { inputs_.post(Input::kLeadershipReleased); }

  LifecycleInputs& inputs_;
  std::unique_ptr<port::Timer> timeout_;
  Handle member_change_;
};

}  // namespace coracle::daemon
