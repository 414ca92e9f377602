// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/key_turns.h"

#include <gtest/gtest.h>

#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

struct KeyTurnsTest : ::testing::Test {
  bool delays(const std::string& key, raft::NodeId member, Outcome* outcome = nullptr) {
    Pending pending;
    if (outcome != nullptr) {
      pending.done = outcome->callback();
      outcome->handle = pending.done.handle();
    }
    return turns.delay(key, member, pending);
  }

  KeyTurns turns;
  ProposalQueue queue;
};

TEST_F(KeyTurnsTest, OthersWaitUntilTheMemberThatLostHasWritten) {
  Outcome kept;
  Outcome forgotten;
  turns.reserve("a", 2, 10);
  turns.reserve("a", 2, 11);
  EXPECT_FALSE(delays("a", 2));
  EXPECT_FALSE(delays("b", 1));
  ASSERT_TRUE(delays("a", 1, &kept) && delays("a", 3, &forgotten));
  forgotten.handle.cancel();
  turns.used("a", 3, queue);
  EXPECT_TRUE(queue.empty());
  turns.used("a", 2, queue);
  EXPECT_TRUE(turns.empty());
  ASSERT_FALSE(queue.empty());
  queue.pop().done.complete(api::Change());
  EXPECT_EQ(kept.count, 1);
  EXPECT_FALSE(queue.pop().done.is_pending());
}

TEST_F(KeyTurnsTest, ATurnEndsHalfASecondAfterItsMemberCanKnowOfIt) {
  turns.reserve("a", 2, 10);
  turns.reserve("a", 3, 10);
  turns.expire(Mono{}, 9, queue);
  for (const int64_t ms : {1000, 1499})
    turns.expire(Mono{} + milliseconds(ms), 10, queue);
  EXPECT_FALSE(delays("a", 2));
  turns.expire(Mono{} + milliseconds(1500), 10, queue);
  for (size_t i = 0; i < limits::kProposalsMax; ++i)
    ASSERT_TRUE(delays("a", 2));
  EXPECT_FALSE(delays("a", 2));
  turns.end_all(queue);
  EXPECT_TRUE(turns.empty() && !queue.empty());
}

}  // namespace
}  // namespace coracle::store
