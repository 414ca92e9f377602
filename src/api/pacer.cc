// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pacer.h"

namespace coracle::api {

void Pacer::request() {
  if (!is_pausing()) return clock_.at_turn_end(work_);
  if (timer_ == nullptr) timer_ = clock_.timer(*this);
  if (!timer_->armed()) timer_->arm(not_before_);
}

void Pacer::pause(Duration length) {
  constexpr Duration kPauseMin = milliseconds(50);
  not_before_ = clock_.now() + (length < kPauseMin ? Duration{} : length);
  if (timer_ != nullptr) timer_->disarm();
}

}  // namespace coracle::api
