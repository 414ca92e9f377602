// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "raft/core.h"
#include "tests/unit/raft/memory_storage.h"

namespace coracle::raft {
namespace {

// Entries 6 and 7 of term 1 are stored.
struct RaftLogTest : ::testing::Test, Trace {
  RaftLogTest() {
    storage.apply({.index = 5, .term = 1, .conf_state = {{1}, {}, {}, {}}});
    storage.append(std::vector<Entry>{{1, 6}, {1, 7, EntryType::kNormal, Payload("1234")}});
  }
  void note(const Note& note) override { facts.push_back(note.fact); }

  MemoryStorage storage;
  std::vector<Fact> facts;
};

TEST_F(RaftLogTest, ARestartKeepsTheHardStateAndWhatWasApplied) {
  storage.set_hard_state({3, 1, 6});
  const auto core = Core::open({.id = 1}, storage, this).value();
  EXPECT_EQ(core->machine().hard_state(), (HardState{3, 1, 6}));
  EXPECT_EQ(facts, (std::vector{Fact::kConfigSwitched, Fact::kBecameFollower, Fact::kStarted}));
  const Effects effects = core->take_effects();
  EXPECT_TRUE(effects.hard.empty() && !effects.must_sync && !effects.soft);
  EXPECT_EQ(effects.committed.size(), 1u);
  const auto applied = Core::open({.id = 1, .applied = 7}, storage, nullptr).value();
  EXPECT_EQ(applied->machine().log().committed(), 7u);
  EXPECT_FALSE(applied->has_effects());
  EXPECT_FALSE(Core::open({.id = 1, .heartbeat_ticks = 0}, storage, nullptr));
  EXPECT_FALSE(Core::open({.id = 1, .message_bytes_max = 2, .window = {1, 1}}, storage, nullptr));
  storage.set_hard_state({3, 1, 8});
  EXPECT_FALSE(Core::open({.id = 1}, storage, nullptr));
}

TEST_F(RaftLogTest, ASliceHasNoGapAndAtLeastOneEntry) {
  Log log(storage, kUnlimited, nullptr);
  log.append({});
  log.append(std::vector<Entry>{{2, 8}, {2, 9}});
  EXPECT_EQ(log.entries(5, kUnlimited).error().code, Code::kExpired);
  EXPECT_EQ(log.entries(6, kUnlimited)->size(), 4u);
  EXPECT_EQ(log.entries(6, 2 * kEntryOverhead)->size(), 1u);
  EXPECT_EQ(log.entries(8, 0)->size(), 1u);
  EXPECT_EQ(log.entries(12, kUnlimited)->size(), 0u);
  EXPECT_EQ(log.slice(6, 7, kUnlimited)->size(), 1u);
  EXPECT_EQ(log.possible_agreement({0, 9}), (EntryId{0, 4}));
  log.commit_to(7);
  EXPECT_FALSE(log.append_after({1, 6}, 0, std::vector<Entry>{{2, 7}}));
}

TEST_F(RaftLogTest, ApplyingPausesAtItsLimit) {
  Log log(storage, 30, nullptr);
  log.commit_to(7);
  log.accept_applying(6, 40, true);
  EXPECT_FALSE(log.has_next_committed(true));
  log.applied_to(5, 5);
  EXPECT_FALSE(log.has_next_committed(true));
  log.applied_to(6, 35);
  EXPECT_EQ(log.next_committed(true)->front().index, 7u);
}

TEST_F(RaftLogTest, OnlyTheWriteOfThePresentEntriesMakesThemStable) {
  Log log(storage, kUnlimited, this);
  Unstable& unstable = log.unstable();
  log.append(std::vector<Entry>{{2, 8}, {2, 9}});
  unstable.accept();
  log.append(std::vector<Entry>{{3, 9}});
  EXPECT_EQ(unstable.next_entries().size(), 1u);
  unstable.stored({2, 9});
  unstable.stored({3, 10});
  EXPECT_EQ(unstable.entries().size(), 2u);
  unstable.stored({3, 9});
  EXPECT_EQ(unstable.next_entries().size(), 0u);
  EXPECT_EQ(facts,
            (std::vector{Fact::kUnstableTruncated, Fact::kStoredMismatch, Fact::kStoredUnknown}));
}

TEST_F(RaftLogTest, ASnapshotHidesTheOldLogUntilItIsStored) {
  Log log(storage, kUnlimited, this);
  log.append(std::vector<Entry>{{2, 8}});
  log.restore({.index = 20, .term = 4});
  log.unstable().accept();
  EXPECT_FALSE(log.unstable().has_next_snapshot());
  log.restore({.index = 30, .term = 5});
  log.unstable().stored_snapshot(20);
  log.unstable().stored({5, 30});
  EXPECT_EQ(facts.back(), Fact::kStoredSnapshot);
  EXPECT_TRUE(log.unstable().has_next_snapshot());
  EXPECT_EQ(log.last(), (EntryId{5, 30}));
  EXPECT_EQ(log.snapshot()->index, 30u);
  EXPECT_EQ(log.term(7), std::nullopt);
}

}  // namespace
}  // namespace coracle::raft
