// SPDX-License-Identifier: GPL-2.0-or-later
// When a member of the StepQueue takes its next step. Each step names anew the times at which it
// needs another.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>

#include "base/assert.h"
#include "node/pod/step_queue.h"
#include "port/clock.h"

namespace coracle::node {

class StepTimer final : port::Alarm {
 public:
  StepTimer(port::Clock& clock, StepQueue& queue, StepQueue::Member& member)
      : clock_(clock),
        queue_(queue),
        member_(member),
        timer_(clock.timer(*this)) {}

  void schedule() { queue_.add(member_); }

  void begin_step() {
    ASSERT(!is_in_step_);
    is_in_step_ = true;
    cost_ = StepQueue::Cost::kLight;
    wake_at_.reset();
  }
  void wake(Mono at) {
    ASSERT(is_in_step_);  // Otherwise the time would be lost.
    if (!wake_at_ || at < *wake_at_) wake_at_ = at;
  }
  void mark_heavy() { cost_ = StepQueue::Cost::kHeavy; }
  StepQueue::Cost end_step() {
    is_in_step_ = false;
    if (wake_at_)
      timer_->arm(std::max(*wake_at_, clock_.now()));
    else
      timer_->disarm();
    return cost_;
  }

 private:
  void on_alarm(port::Timer&) override { schedule(); }

  port::Clock& clock_;
  StepQueue& queue_;
  StepQueue::Member& member_;
  std::unique_ptr<port::Timer> timer_;
  std::optional<Mono> wake_at_;
  StepQueue::Cost cost_ = StepQueue::Cost::kLight;
  bool is_in_step_ = false;
};

}  // namespace coracle::node
