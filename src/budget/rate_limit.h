// SPDX-License-Identifier: GPL-2.0-or-later
// Limits how often each owner may do something, such as present a wrong token. What one owner does
// never counts against another.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/time.h"

namespace coracle::budget {

// A token bucket for each owner.
class RateLimit {
 public:
  struct Rate {
    uint64_t burst;
    Duration refill_time;  // of the whole burst
  };
  explicit RateLimit(const Rate& rate) : rate_(rate) {}

  bool allows(std::string_view owner, Mono now, uint64_t amount = 1) const;
  void spend(std::string_view owner, Mono now, uint64_t amount = 1);

 private:
  // The owner whose bucket is fullest is forgotten first.
  static constexpr size_t kOwnersMax = 256;

  Duration cost_of(uint64_t amount) const;

  const Rate rate_;
  std::map<std::string, Mono, std::less<>> full_at_;
};

}  // namespace coracle::budget
