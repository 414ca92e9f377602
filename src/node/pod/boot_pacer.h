// SPDX-License-Identifier: GPL-2.0-or-later
// After a reboot all Pods want to start at once, and if they share the processor equally, the first
// runs hardly sooner than the last. So one Pod for each core begins, and each that has started
// admits two more. No Pod waits longer than kWaitMax, whatever holds up those before it.
#pragma once

#include <cstdint>
#include <optional>

#include "node/pod/step_queue.h"

namespace coracle::node {

class BootPacer {
 public:
  static constexpr Duration kWaitMax = seconds(1);

  class Turn : public Link<Turn> {
   public:
    explicit Turn(StepQueue::Member& pod) : pod_(pod) {}

   private:
    friend class BootPacer;
    StepQueue::Member& pod_;
    bool is_admitted_ = false;
  };

  BootPacer(StepQueue& steps, int64_t cores) : steps_(steps), free_(cores) {}

  // Nothing if the Pod may start. If its turn comes before the returned time, it gets a step.
  std::optional<Mono> wait_until(Turn& turn, Mono now) {
    if (!end_) end_ = now + kWaitMax;
    if (turn.is_admitted_ || now >= *end_) return std::nullopt;
    if (free_ > 0) {
      admit(turn);
      return std::nullopt;
    }
    if (!turn.linked()) waiting_.push_back(turn);
    return end_;
  }

  void on_started() {
    for (free_ += 2; free_ > 0 && !waiting_.empty();) {
      steps_.add(waiting_.front()->pod_);
      admit(*waiting_.front());
    }
  }

 private:
  void admit(Turn& turn) {
    --free_;
    turn.is_admitted_ = true;
    turn.unlink();
  }

  StepQueue& steps_;
  int64_t free_;
  std::optional<Mono> end_;
  List<Turn> waiting_;
};

}  // namespace coracle::node
