// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/rate_limit.h"

#include <gtest/gtest.h>

namespace coracle::budget {
namespace {

TEST(RateLimit, RefillsGraduallyAndCountsEachOwnerAlone) {
  RateLimit limit({10, minutes(1)});
  const Mono start{};
  for (int n = 0; n < 9; ++n)
    limit.spend("a", start);
  EXPECT_TRUE(limit.allows("a", start));
  limit.spend("a", start, 1000);
  EXPECT_FALSE(limit.allows("a", start + seconds(5)));
  EXPECT_TRUE(limit.allows("b", start));
  EXPECT_TRUE(limit.allows("a", start + seconds(6)));
  EXPECT_FALSE(limit.allows("a", start + seconds(6), 2));
}

TEST(RateLimit, ManyOwnersDoNotMakeItForgetTheWorstOne) {
  RateLimit limit({10, minutes(1)});
  limit.spend("a", {}, 10);
  for (int n = 0; n < 1000; ++n)
    limit.spend(std::to_string(n), {});
  EXPECT_FALSE(limit.allows("a", {}));
}

}  // namespace
}  // namespace coracle::budget
