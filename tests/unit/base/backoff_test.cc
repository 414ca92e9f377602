// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/backoff.h"

#include <gtest/gtest.h>

namespace coracle {
namespace {

TEST(Backoff, DoublesUpToItsMaximumAndStartsOver) {
  Backoff backoff(seconds(1), seconds(5));
  EXPECT_FALSE(backoff.is_active());
  for (const int expected : {1, 2, 4, 5, 5})
    EXPECT_EQ(backoff.next().seconds(), expected);
  EXPECT_EQ(backoff.next(seconds(60)).seconds(), 10);
  EXPECT_EQ(backoff.next().seconds(), 5);
  backoff.reset();
  EXPECT_EQ(backoff.next().seconds(), 1);
}

TEST(Backoff, AnyCountOrStoredDelayStaysInRange) {
  Backoff backoff(seconds(1), minutes(5));
  EXPECT_EQ(backoff.after(-1).ns, 0);
  EXPECT_EQ(backoff.after(3).seconds(), 4);
  EXPECT_EQ(backoff.after(INT64_MAX).seconds(), 300);
  backoff.set_delay({INT64_MAX});
  EXPECT_EQ(backoff.next().seconds(), 300);
  backoff.set_delay({INT64_MIN});
  EXPECT_EQ(backoff.next().seconds(), 1);
}

}  // namespace
}  // namespace coracle
