// SPDX-License-Identifier: GPL-2.0-or-later
// Decides when a cache file is written next. A few saves may follow each other at once, so that the
// last of several changes reaches the disk promptly. Steady changes cause one save in two seconds.
#pragma once

#include <memory>

#include "port/clock.h"

namespace coracle::client {

class SaveTimer {
 public:
  SaveTimer(port::Clock& clock, port::Alarm& alarm) : clock_(clock), timer_(clock.timer(alarm)) {}

  // Never postpones a save that is due earlier.
  void save_by(Mono at);
  void save_within(Duration delay) { save_by(clock_.now() + delay); }
  void count_save();  // The owner has started a write.

  bool is_armed() const { return timer_->armed(); }
  bool owns(const port::Timer& timer) const { return &timer == timer_.get(); }

 private:
  port::Clock& clock_;
  std::unique_ptr<port::Timer> timer_;
  Mono due_;
  Mono refilled_at_;  // when a whole burst is allowed again
};

}  // namespace coracle::client
