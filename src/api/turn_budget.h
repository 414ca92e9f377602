// SPDX-License-Identifier: GPL-2.0-or-later
// Limits how long a queue is worked on in one turn of the loop. A count of items is not enough:
// one item may read megabytes, and heartbeats wait for the end of the turn.
#pragma once

#include "base/time.h"
#include "port/clock.h"

namespace coracle::api {

class TurnBudget {
 public:
  // Only the wall clock advances within a turn. If it is set, the turn merely ends early or late.
  explicit TurnBudget(const port::Clock& clock) : clock_(clock), end_(clock.wall() + kLength) {}
  bool is_spent() const { return clock_.wall() > end_; }

 private:
  static constexpr Duration kLength = milliseconds(2);

  const port::Clock& clock_;
  Wall end_;
};

}  // namespace coracle::api
