// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a job's transfers below a number of bytes a second, by waiting.
#pragma once

#include <algorithm>

#include "port/job_context.h"

namespace coracle::backup {

class RateLimit {
 public:
  RateLimit(port::JobContext& context, uint64_t bytes_per_second)  // 0: no limit
      : context_(&context),
        bytes_per_second_(bytes_per_second) {}

  Duration time_for(uint64_t bytes) const {
    if (bytes_per_second_ == 0) return {};
    return nanoseconds(static_cast<int64_t>(bytes * 1'000'000 / bytes_per_second_) * 1000);
  }

  // Waits until the bytes before these have had their time. It fails if the job is cancelled.
  Result<> admit(uint64_t bytes) {
    constexpr Duration kBurst = milliseconds(50);
    if (bytes_per_second_ == 0) return context_->check_cancelled();
    const Mono now = context_->now();
    const Duration ahead = free_at_ - now;
    free_at_ = std::max(free_at_, now) + time_for(bytes);
    return ahead > kBurst ? context_->wait(ahead - kBurst) : context_->check_cancelled();
  }

 private:
  port::JobContext* context_;
  uint64_t bytes_per_second_;
  Mono free_at_;
};

}  // namespace coracle::backup
