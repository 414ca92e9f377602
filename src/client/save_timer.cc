// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/save_timer.h"

#include <algorithm>

namespace coracle::client {
namespace {

constexpr Duration kSaveInterval = seconds(2);
constexpr int64_t kSaveBurst = 8;

}  // namespace

void SaveTimer::save_by(Mono at) {
  at = std::max(at, refilled_at_ + kSaveInterval * (1 - kSaveBurst));
  if (!timer_->armed() || at < due_) timer_->arm(due_ = at);
}

void SaveTimer::count_save() {
  refilled_at_ = std::max(refilled_at_, clock_.now()) + kSaveInterval;
}

}  // namespace coracle::client
