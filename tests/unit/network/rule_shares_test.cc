// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/proxy/rule_shares.h"

#include <gtest/gtest.h>

namespace coracle::proxy {
namespace {

class RuleSharesTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kNodeMax = 131'072;
  static constexpr uint64_t kLargeBytes = 1'500'000;
  static constexpr uint64_t kSmallBytes = 1280;

  // Plans a Service that uses all that it may. A large one does not fit whole.
  uint64_t take_all(const std::string& ns, int number, uint64_t bytes) {
    const ServiceName name{ns, std::to_string(number)};
    shares_.release(name);
    const RuleShares::Limits limits = shares_.limits(name, bytes);
    const uint64_t limit = bytes == kLargeBytes ? limits.partial : limits.whole;
    shares_.charge(name, bytes, limit);
    return limit;
  }

  RuleShares shares_{kNodeMax};
};

TEST_F(RuleSharesTest, LargeServicesOfManyNamespacesFitTheNode) {
  uint64_t total = 0;
  for (int i = 0; i < 7; ++i)
    total += take_all(std::to_string(i), 0, kLargeBytes);
  EXPECT_LE(total, kNodeMax + 7 * kLargeBytes / 128);
}

TEST_F(RuleSharesTest, ManySmallServicesTakeOnlyTheShareOfTheirNamespace) {
  uint64_t total = 0;
  for (int i = 0; i < 4000; ++i)
    total += take_all("many", i, kSmallBytes);
  EXPECT_EQ(total, kNodeMax / 2 + 4000 * kSmallBytes / 128);
  EXPECT_EQ(shares_.limits({"many", "next"}, kSmallBytes).whole, kSmallBytes / 128);
  EXPECT_EQ(shares_.limits({"other", "web"}, kSmallBytes).whole, kNodeMax / 8 + kSmallBytes / 128);
}

TEST_F(RuleSharesTest, LargeServicesLeaveRoomForOrdinaryOnesOfTheirNamespace) {
  for (int i = 0; i < 4; ++i)
    take_all("shop", i, kLargeBytes);
  EXPECT_GE(shares_.limits({"shop", "web"}, kSmallBytes).whole, 512u);
}

TEST_F(RuleSharesTest, AServiceThatIsPlannedAgainOrDeletedReturnsItsShare) {
  const uint64_t first = take_all("shop", 0, kLargeBytes);
  EXPECT_EQ(take_all("shop", 0, kLargeBytes), first);
  EXPECT_LT(shares_.limits({"other", "web"}, kLargeBytes).whole, first);
  shares_.release({"shop", "0"});
  EXPECT_EQ(shares_.limits({"other", "web"}, kLargeBytes).whole, first);
}

}  // namespace
}  // namespace coracle::proxy
