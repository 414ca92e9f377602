// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/lifecycle.h"

#include <set>
#include <vector>

#include <gtest/gtest.h>

namespace coracle::daemon {
namespace {

using enum Input;

Lifecycle after(std::initializer_list<Input> inputs) {
  Lifecycle lifecycle;
  for (const Input input : {kStart, kPrepared, kRuntimeKnown, kStarted})
    lifecycle.step(input);
  for (const Input input : inputs)
    lifecycle.step(input, fail(Code::kIo, "the sync failed"));
  return lifecycle;
}

// One life cycle in each phase that can be reached from `first`.
std::vector<Lifecycle> reachable(const Lifecycle& first) {
  std::vector<Lifecycle> found = {first};
  std::set<Phase> phases = {first.phase()};
  for (size_t i = 0; i < found.size(); ++i) {
    for (int input = 0; input <= static_cast<int>(kFailed); ++input) {
      Lifecycle next = found[i];
      next.step(static_cast<Input>(input), fail(Code::kCorrupt, "damaged"));
      if (phases.insert(next.phase()).second) found.push_back(next);
    }
  }
  return found;
}

TEST(Lifecycle, AfterAStopRequestInAnyPhaseNothingStartsAgain) {
  std::vector<Lifecycle> all = reachable({});
  EXPECT_EQ(all.size(), static_cast<size_t>(Phase::kStopped) + 1);
  for (Lifecycle& lifecycle : all) {
    SCOPED_TRACE(phase_name(lifecycle.phase()));
    lifecycle.step(kStopRequested);
    for (const Lifecycle& later : reachable(lifecycle))
      EXPECT_GE(later.phase(), Phase::kShutdown);
    lifecycle.step(kLeadershipReleased);
    lifecycle.step(kClosed);
    EXPECT_EQ(lifecycle.phase(), Phase::kStopped);
  }
}

TEST(Lifecycle, ASecondStopRequestDoesNotWaitAndTheStoreIsClosedOnce) {
  Lifecycle lifecycle = after({});
  EXPECT_EQ(lifecycle.step(kStopRequested), Effect::kReleaseLeadership);
  EXPECT_EQ(lifecycle.step(kStopRequested), Effect::kClose);
  EXPECT_EQ(lifecycle.step(kLeadershipReleased), Effect::kNone);
  EXPECT_EQ(lifecycle.step(kClosed), Effect::kEndRun);
  EXPECT_EQ(lifecycle.step(kFailed), Effect::kNone);
  EXPECT_TRUE(lifecycle.outcome());
}

TEST(Lifecycle, OnlyAServerWithItsAddressTransfersLeadershipBeforeARestart) {
  EXPECT_EQ(after({}).step(kSettingsChanged), Effect::kReleaseLeadership);
  EXPECT_EQ(after({}).step(kAddressChanged), Effect::kClose);
  EXPECT_EQ(after({kSettingsChanged, kLeadershipReleased, kClosed}).phase(), Phase::kIdle);
  EXPECT_EQ(after({kSettingsChanged, kAddressChanged, kClosed}).phase(), Phase::kIdle);
}

TEST(Lifecycle, AFailedWriteEndsTheProcessOnlyIfTheDiskWorks) {
  const Lifecycle ended = after({kStoreFailed, kDiskWorks});
  EXPECT_EQ(ended.phase(), Phase::kStopped);
  EXPECT_EQ(ended.outcome().error().message, "the sync failed");
  for (const Input input : {kDiskWorks, kReadOnlyDiskReported}) {
    const Lifecycle restarted = after({kStoreFailed, kDiskFails, input});
    EXPECT_EQ(restarted.phase(), Phase::kIdle);
    EXPECT_TRUE(restarted.outcome());
  }
}

TEST(Lifecycle, DamageRestartsARunningServerOnce) {
  Lifecycle lifecycle = after({});
  lifecycle.step(kFailed, fail(Code::kCorrupt, "first"));
  EXPECT_EQ(lifecycle.phase(), Phase::kIdle);
  for (const Input input : {kStart, kPrepared, kRuntimeKnown, kStarted})
    lifecycle.step(input);
  lifecycle.step(kFailed, fail(Code::kCorrupt, "second"));
  EXPECT_EQ(lifecycle.phase(), Phase::kStopped);
  EXPECT_EQ(lifecycle.outcome().error().message, "second");

  Lifecycle starting;
  starting.step(kStart);
  starting.step(kFailed, fail(Code::kCorrupt, "at the start"));
  EXPECT_EQ(starting.phase(), Phase::kStopped);
}

}  // namespace
}  // namespace coracle::daemon
