// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/server_readiness.h"

#include <gtest/gtest.h>

namespace coracle::cluster {
namespace {

// Member 1 leads and commits all the time; the tests are about member 2.
class ServerReadinessTest : public ::testing::Test {
 protected:
  enum class Follower : uint8_t { kKeepsUp, kSilent, kDiskHangs };

  // Returns how often member 2 left or returned.
  int run(Follower follower, Duration time) {
    int changes = 0;
    for (const Mono end = now_ + time; now_ < end; now_ = now_ + readiness_.poll_interval()) {
      if (follower == Follower::kKeepsUp) match_ = commit_;
      commit_ += 10;
      store::Standing standing;
      standing.self = 1;
      standing.commit = commit_;
      standing.members = {{1, commit_, true}, {2, match_, follower != Follower::kSilent}};
      const bool before = ready();
      readiness_.observe(standing, now_);
      changes += before != ready() ? 1 : 0;
    }
    return changes;
  }
  bool ready() const { return readiness_.is_ready(2); }

  ServerReadiness readiness_;
  Mono now_{1};
  uint64_t commit_ = 100;
  uint64_t match_ = 100;
};

TEST_F(ServerReadinessTest, ASilentServerLeavesAndReturnsWhenItHasCaughtUp) {
  readiness_.assume_ready(2);
  EXPECT_EQ(run(Follower::kSilent, seconds(1)), 0) << "a new leader has not heard everybody yet";
  EXPECT_EQ(run(Follower::kKeepsUp, seconds(60)), 0);
  EXPECT_EQ(run(Follower::kSilent, seconds(2)), 1);
  EXPECT_EQ(run(Follower::kDiskHangs, seconds(30)), 0) << "it answers, but is behind";
  EXPECT_EQ(run(Follower::kKeepsUp, seconds(3)), 1);
  EXPECT_TRUE(ready());
  EXPECT_TRUE(readiness_.is_ready(1));
}

TEST_F(ServerReadinessTest, PollsLessOftenOnlyWhileAllAreReady) {
  run(Follower::kKeepsUp, seconds(10));
  const Duration steady = readiness_.poll_interval();
  run(Follower::kSilent, milliseconds(1));
  EXPECT_LT(readiness_.poll_interval(), steady);
}

TEST_F(ServerReadinessTest, ASlowDiskStaysAndAHungOneLeaves) {
  readiness_.assume_ready(2);
  for (int i = 0; i < 10; ++i)
    EXPECT_EQ(run(Follower::kDiskHangs, seconds(5)) + run(Follower::kKeepsUp, milliseconds(1)), 0);
  EXPECT_EQ(run(Follower::kDiskHangs, seconds(60)), 1);
  EXPECT_FALSE(ready());
}

TEST_F(ServerReadinessTest, AServerOnABadLinkStaysOut) {
  readiness_.assume_ready(2);
  int changes = 0;
  for (int i = 0; i < 50; ++i)
    changes += run(Follower::kSilent, seconds(2)) + run(Follower::kKeepsUp, seconds(4));
  EXPECT_LE(changes, 5);
  run(Follower::kKeepsUp, seconds(10));
  EXPECT_TRUE(ready());
}

}  // namespace
}  // namespace coracle::cluster
