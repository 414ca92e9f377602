// SPDX-License-Identifier: GPL-2.0-or-later
// What a member reports about itself, and what it accepts from its peers.
#include <gtest/gtest.h>

#include "tests/unit/store/replication/three_members.h"

namespace coracle::store {
namespace {

using Standings = ThreeMembers;

struct StandingCount final {
  void on_standing() { ++calls; }
  int calls = 0;
  Callback<> callback() { return {this, &StandingCount::on_standing}; }
  Handle handle;
};

TEST_F(Standings, ListenersAreCalledOnlyForChanges) {
  StandingCount count;
  StandingCount gone;
  count.handle += members(1).subscribe_to_standing(count.callback());
  gone.handle += members(1).subscribe_to_standing(gone.callback());
  gone.handle.cancel();
  EXPECT_TRUE(group.store(1).vouch("node"));
  ASSERT_EQ(await(propose(1, put("a"))), "ok");
  EXPECT_EQ(count.calls, 0);
  ASSERT_EQ(await(add(1, "new")), "ok");
  world.run_for(seconds(1));
  EXPECT_EQ(count.calls, 1);
  ASSERT_EQ(await(transfer(1, 2)), "ok");
  EXPECT_GT(count.calls, 1);
  EXPECT_EQ(gone.calls, 0);
  count.handle.cancel();
}

TEST_F(Standings, OnlyTheLeaderKnowsHowFarTheOthersAre) {
  const Store::Figures before = group.store(1).figures();
  group.net().cut_off(3);
  ASSERT_EQ(await(propose(1, put("a"))), "ok");
  world.run_for(seconds(2));
  const Standing now = standing(1);
  const uint64_t version = before.applied + 1;
  EXPECT_EQ(std::tuple(now.self, now.commit, now.applied), std::tuple(1u, version, version));
  ASSERT_EQ(now.members.size(), 3u);
  EXPECT_EQ(std::tuple(now.members[1].match, now.members[1].active), std::tuple(version, true));
  EXPECT_EQ(std::tuple(now.members[2].match, now.members[2].active),
            std::tuple(version - 1, false));
  EXPECT_TRUE(standing(2).members.empty());
  EXPECT_EQ(group.store(1).figures().entries, before.entries + 1);
  EXPECT_EQ(before.log_bytes, group.segments * group.segment_bytes);
  EXPECT_FALSE(group.store(3).vouch("node"));
}

TEST_F(Standings, ALearnerNoticesThatItsLeaderIsGone) {
  const raft::NodeId learner = *group.add(false);
  ASSERT_TRUE(group.settle_all());
  EXPECT_EQ(group.store(learner).snapshots_installed(), 1u);
  EXPECT_FALSE(world.run_until([&] { return standing(learner).leader != 1; }, seconds(10)));
  group.net().cut_off(learner);
  world.run_for(seconds(2));
  EXPECT_EQ(standing(learner).leader, raft::kNobody);
}

TEST_F(Standings, AnAbsentFollowerOrAForgedSenderCausesNoElection) {
  const raft::Term term = standing(2).term;
  group.peer(2).transport->refuse_call_to(3);
  EXPECT_EQ(standing(2).leader, 1u);
  group.peer(2).transport->events().on_message(
      3, {.type = raft::MessageType::kTimeoutNow, .to = 2, .from = 1, .term = term});
  world.run_for(seconds(2));
  EXPECT_EQ(standing(2).term, term);
}

TEST_F(Standings, AMemberThatHasLostAcknowledgedEntriesGivesUpUnlessItIsOneOfTwo) {
  const auto claim_more_entries = [this](raft::NodeId at) {
    group.peer(at).transport->events().on_message(1, {.type = raft::MessageType::kHeartbeat,
                                                      .to = at,
                                                      .from = 1,
                                                      .term = standing(1).term,
                                                      .commit = 1000});
    world.run_for(seconds(8));
  };
  claim_more_entries(3);
  EXPECT_TRUE(standing(3).damaged && standing(3).failed);
  group.kill(group.peer(3));
  EXPECT_EQ(group.open(group.peer(3)).error().code, Code::kCorrupt);
  ASSERT_EQ(await(remove(1, 3)), "ok");
  ASSERT_TRUE(group.settle_all());
  const raft::Term term = standing(1).term;
  claim_more_entries(2);
  EXPECT_GT(standing(2).term, term);
  EXPECT_EQ(await(propose(2, put("a"))), "ok");
}

TEST_F(Standings, AnIncompleteOrUnannouncedSnapshotChangesNothing) {
  TransportEvents& events = group.peer(2).transport->events();
  port::Disk& disk = group.peer(2).machine->disk();
  const auto files = [&] {
    world.run_for(milliseconds(50));
    return *disk.list(group.peer(2).options.directory);
  };
  const std::vector<std::string> before = files();
  raft::Message message{.type = raft::MessageType::kSnapshot,
                        .to = 2,
                        .from = 1,
                        .term = standing(1).term,
                        .snapshot = {1, 1}};
  EXPECT_PRED2(contains, events.on_snapshot_begin(1, message).error().message,
               "older than the local state");
  message.snapshot.index = 1000;
  ASSERT_TRUE(events.on_snapshot_begin(1, message));
  EXPECT_TRUE(events.is_writing_snapshot());
  EXPECT_EQ(events.on_snapshot_chunk(3, "x").error().message, "no snapshot was announced");
  EXPECT_EQ(events.on_snapshot_end(3, message).error().message, "no snapshot was announced");
  events.on_snapshot_broken(3);
  EXPECT_NE(files(), before);
  EXPECT_EQ(events.on_snapshot_end(1, message).error().message, "the snapshot stream is damaged");
  EXPECT_EQ(files(), before);

  ASSERT_TRUE(events.on_snapshot_begin(1, message) &&
              events.on_snapshot_chunk(1, std::string(200, 'x')));
  files();
  EXPECT_FALSE(events.on_snapshot_chunk(1, "x"));
  EXPECT_EQ(files(), before);
  EXPECT_EQ(await(propose(2, put("a"))), "ok");
  ASSERT_TRUE(group.store(2).close());
  EXPECT_EQ(events.on_snapshot_begin(1, message).error().message, "the store has stopped");
}

}  // namespace
}  // namespace coracle::store
