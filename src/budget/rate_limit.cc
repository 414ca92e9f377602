// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/rate_limit.h"

#include <algorithm>

#include "base/assert.h"

namespace coracle::budget {

Duration RateLimit::cost_of(uint64_t amount) const {
  return {rate_.refill_time.ns / static_cast<int64_t>(rate_.burst) *
          static_cast<int64_t>(std::min(amount, rate_.burst))};
}

bool RateLimit::allows(std::string_view owner, Mono now, uint64_t amount) const {
  const auto found = full_at_.find(owner);
  return found == full_at_.end() || found->second + cost_of(amount) <= now + rate_.refill_time;
}

void RateLimit::spend(std::string_view owner, Mono now, uint64_t amount) {
  auto found = full_at_.find(owner);
  if (found == full_at_.end()) {
    std::erase_if(full_at_, [now](const auto& each) { return each.second <= now; });
    if (full_at_.size() >= kOwnersMax)
      full_at_.erase(
          std::ranges::min_element(full_at_, {}, [](auto& each) { return each.second; }));
    found = full_at_.emplace(owner, now).first;
    ASSERT(full_at_.size() <= kOwnersMax);
  }
  found->second = std::min(std::max(found->second, now) + cost_of(amount), now + rate_.refill_time);
}

}  // namespace coracle::budget
