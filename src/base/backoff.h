// SPDX-License-Identifier: GPL-2.0-or-later
// Exponential back-off for retries: the delay starts at `first` and doubles up to `max`.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace coracle {

class Backoff {
 public:
  constexpr Backoff(Duration first, Duration max) : first_(first), max_(max) {}

  // Counts a failure, and returns how long to wait before the next attempt.
  constexpr Duration next() { return next(max_); }
  // Likewise, for a failure that has another maximum than the usual one.
  constexpr Duration next(Duration max) {
    return delay_ = std::min(std::max(delay_ * 2, first_), max);
  }
  constexpr void reset() { delay_ = {}; }

  // The last result of next(), or zero if nothing has failed since reset().
  constexpr Duration delay() const { return delay_; }
  constexpr bool is_active() const { return delay_.ns != 0; }
  // Continues from a delay that was stored, or that the kind of failure prescribes.
  constexpr void set_delay(Duration delay) { delay_ = std::clamp(delay, Duration{}, max_); }

  // The delay after this many failures in a row, for callers that derive the count from objects.
  constexpr Duration after(int64_t failures) const {
    Backoff fresh(first_, max_);
    for (; failures > 0 && fresh.delay_ < max_; --failures)
      fresh.next();
    return fresh.delay_;
  }

  friend constexpr bool operator==(const Backoff&, const Backoff&) = default;

 private:
  Duration first_;
  Duration max_;
  Duration delay_;
};

}  // namespace coracle
