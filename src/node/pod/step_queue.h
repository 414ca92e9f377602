// SPDX-License-Identifier: GPL-2.0-or-later
// Lets Pods take their steps in slices, in the order in which they asked. Between two slices the
// loop serves Raft, DNS and requests, however many Pods start or stop at once.
#pragma once

#include <cstdint>

#include "base/list.h"
#include "port/clock.h"

namespace coracle::node {

class StepQueue final : port::TurnEnd {
 public:
  // A heavy step has started a process, or changed a link or a control group. It ends its slice.
  enum class Cost : uint8_t { kLight, kHeavy };
  class Member : public Link<Member> {
   public:
    virtual Cost step() = 0;

   protected:
    ~Member() = default;
  };

  explicit StepQueue(port::Clock& clock) : clock_(clock) {}
  StepQueue(const StepQueue&) = delete;
  StepQueue& operator=(const StepQueue&) = delete;

  void add(Member& member) {
    if (!member.linked()) due_.push_back(member);
    clock_.at_turn_end(*this);
  }

 private:
  static constexpr int kStepsPerSlice = 4;

  void on_turn_end() override {
    for (int steps = 0; steps < kStepsPerSlice && !due_.empty(); ++steps) {
      Member& next = *due_.front();
      next.unlink();
      if (next.step() == Cost::kHeavy) break;
    }
    if (!due_.empty()) clock_.at_turn_end(*this);
  }

  port::Clock& clock_;
  List<Member> due_;
};

}  // namespace coracle::node
