// SPDX-License-Identifier: GPL-2.0-or-later
// Appends, snapshots, reads and changes of the members, on the leader and on a follower.
#include <gtest/gtest.h>

#include "tests/unit/raft/describe.h"
#include "tests/unit/raft/lone_member.h"

namespace coracle::raft {
namespace {

TEST(Follower, ForwardsRequestsOnlyToAKnownLeader) {
  LoneMember member;
  EXPECT_EQ(member.propose(), Reaction("refused", {Fact::kProposalWithoutLeader}));
  EXPECT_EQ(member.give(Input::Kind::kRead), Reaction("refused", {Fact::kReadWithoutLeader}));
  EXPECT_EQ(member.give(Input::Kind::kTransfer, 3),
            Reaction("refused", {Fact::kTransferWithoutLeader}));
  member.from(2, {.type = MessageType::kHeartbeat});
  EXPECT_EQ(member.propose(), Reaction("2: forwarded"));
  EXPECT_EQ(member.from(3, {.type = MessageType::kTransferLeader}), Reaction("2: forwarded"));
  EXPECT_EQ(member.from(2, {.type = MessageType::kReadIndexReply, .index = 9}),
            Reaction("read at 9"));
}

TEST(Follower, MayForwardOnlyReads) {
  LoneMember member({.forward_proposals = false});
  member.from(2, {.type = MessageType::kHeartbeat});
  EXPECT_EQ(member.propose(), Reaction("refused", {Fact::kProposalNotForwarded}));
  EXPECT_EQ(member.give(Input::Kind::kRead), Reaction("2: forwarded"));
}

TEST(Follower, NamesWhereItsLogMayAgreeAndReplacesTheRest) {
  LoneMember member;
  EXPECT_EQ(member.from(2, {.type = MessageType::kAppend,
                            .term = 3,
                            .log_term = 1,
                            .index = 5,
                            .entries = {{1, 6}, {3, 7}, {3, 8}}}),
            Reaction("2: ack 8", {Fact::kHigherTerm, Fact::kBecameFollower}));
  EXPECT_EQ(member.from(2, {.type = MessageType::kAppend, .log_term = 1, .index = 2}),
            Reaction("2: ack 5"));
  member.from(3, {.type = MessageType::kHeartbeat, .term = 4, .commit = 6});
  EXPECT_EQ(member->log().applied(), 6u);
  EXPECT_EQ(member.from(3, {.type = MessageType::kAppend, .log_term = 2, .index = 9}),
            Reaction("3: nack 9 hint 6@1", {Fact::kAppendRefused}));
  EXPECT_EQ(member.from(3, {.type = MessageType::kAppend,
                            .log_term = 1,
                            .index = 6,
                            .entries = {{2, 7}},
                            .commit = 9}),
            Reaction("3: ack 7", {Fact::kConflict, Fact::kUnstableReplaced}));
  EXPECT_EQ(member->log().last(), (EntryId{2, 7}));
  EXPECT_EQ(member->log().committed(), 7u);
}

TEST(Follower, TakesOnlyASnapshotThatItNeeds) {
  LoneMember member;
  const auto snapshot = [](Index index, std::vector<NodeId> voters) {
    return Message{.type = MessageType::kSnapshot,
                   .snapshot = {index, 1, {std::move(voters), {}, {}, {}}}};
  };
  member.from(
      2, {.type = MessageType::kAppend, .log_term = 1, .index = 5, .entries = {{1, 6}, {1, 7}}});
  EXPECT_EQ(member.from(2, snapshot(5, {1, 2})), Reaction("2: ack 5", {Fact::kSnapshotIgnored}));
  EXPECT_EQ(member.from(2, snapshot(9, {2, 3})),
            Reaction("2: ack 5", {Fact::kSnapshotForeign, Fact::kSnapshotIgnored}));
  EXPECT_EQ(member.from(2, snapshot(9, {1, 1})), Reaction("refused"));
  EXPECT_EQ(member.from(2, snapshot(6, {1, 2})),
            Reaction("2: ack 6", {Fact::kSnapshotMatches, Fact::kSnapshotIgnored}));
  EXPECT_EQ(member.from(2, snapshot(9, {1, 2})),
            Reaction("2: ack 9", {Fact::kRestoreStarted, Fact::kConfigSwitched,
                                  Fact::kSnapshotRestored, Fact::kSnapshotTaken}));
  EXPECT_EQ(describe(member->tracker().config), "voters=(1 2)");
  EXPECT_EQ(member->log().applied(), 9u);
}

TEST(Leader, ProbesWithOneMessageAndThenFillsTheWindow) {
  LoneMember member({.message_bytes_max = 1, .window = {.messages_max = 2}});
  member.lead({});
  EXPECT_EQ(member.give({.kind = Input::Kind::kPropose, .more = std::vector<Payload>(3)}),
            Reaction());
  EXPECT_EQ(member.ack(2, 6), Reaction("2: append 6+1 commit 6; 2: append 7+1 commit 6"));
  EXPECT_EQ(member.progress(2), "StateReplicate match=6 next=9 paused inflight=2[full]");
  EXPECT_EQ(member.ack(2, 6), Reaction());
  EXPECT_EQ(member.from(2, {.type = MessageType::kHeartbeatReply}),
            Reaction("2: append 8+0 commit 6"));
  EXPECT_EQ(member.ack(2, 7), Reaction("2: append 8+1 commit 7"));
  EXPECT_EQ(member.from(2, {.type = MessageType::kAppendReply, .index = 7, .reject = true}),
            Reaction("", {Fact::kRefusalHeard}));
  EXPECT_EQ(
      member.from(
          2, {.type = MessageType::kAppendReply, .index = 8, .reject = true, .reject_hint = 7}),
      Reaction("2: append 7+1 commit 7", {Fact::kRefusalHeard, Fact::kProgressLowered}));
  EXPECT_EQ(member.progress(2), "StateProbe match=7 next=8 paused");
  EXPECT_EQ(member.ack(2, 6), Reaction());
  EXPECT_EQ(member.ack(2, 7), Reaction("2: append 7+1 commit 7; 2: append 8+1 commit 7"));
  EXPECT_EQ(member.give(Input::Kind::kUnreachable, 2), Reaction("", {Fact::kPeerUnreachable}));
  EXPECT_EQ(member.progress(2), "StateProbe match=7 next=8");
}

TEST(Leader, SendsALateFollowerTheCommitIndexOnce) {
  LoneMember member;
  member.lead({2});
  EXPECT_EQ(member.tick(), Reaction("2: heartbeat 6; 3: heartbeat 0"));
  EXPECT_EQ(member.ack(3, 6), Reaction("3: append 6+0 commit 6"));
  member.propose();
  member.ack(2, 7);
  EXPECT_EQ(member.ack(3, 7), Reaction());
  member.propose();
  member.ack(2, 8);
  EXPECT_EQ(member.tick(), Reaction("2: heartbeat 8; 3: heartbeat 7"));
  EXPECT_EQ(member.ack(3, 8), Reaction("3: append 8+0 commit 8"));
}

TEST(Leader, SkipsItsEntriesOfLaterTermsThanAFollowerHas) {
  LoneMember member;
  member.from(2, {.type = MessageType::kAppend,
                  .term = 3,
                  .log_term = 1,
                  .index = 5,
                  .entries = {{1, 6}, {3, 7}, {3, 8}, {3, 9}}});
  member.lead({});
  EXPECT_EQ(member.from(2, {.type = MessageType::kAppendReply, .index = 8, .reject = true}),
            Reaction("", {Fact::kRefusalHeard}));
  EXPECT_EQ(member.from(2, {.type = MessageType::kAppendReply,
                            .log_term = 2,
                            .index = 9,
                            .reject = true,
                            .reject_hint = 9}),
            Reaction("2: append 6+4 commit 5", {Fact::kRefusalHeard, Fact::kProgressLowered}));
  EXPECT_EQ(
      member.from(
          3, {.type = MessageType::kAppendReply, .index = 9, .reject = true, .reject_hint = 7}),
      Reaction("3: append 7+3 commit 5", {Fact::kRefusalHeard, Fact::kProgressLowered}));
}

TEST(Leader, SendsASnapshotToAnActiveFollowerAndWaitsForItsEnd) {
  LoneMember member({.check_quorum = true});
  member.lead({2});
  member.storage.serve({});
  EXPECT_EQ(
      member.from(3, {.type = MessageType::kAppendReply, .index = 5, .reject = true}),
      Reaction("", {Fact::kRefusalHeard, Fact::kProgressLowered, Fact::kSnapshotUnavailable}));
  member.storage.serve({.index = 6, .term = 2});
  member.tick(10);
  EXPECT_EQ(member.propose(), Reaction("2: append 6+1 commit 6", {Fact::kSnapshotToInactive}));
  EXPECT_EQ(member.give(Input::Kind::kSnapshotDone, 3), Reaction());
  EXPECT_EQ(member.from(3, {.type = MessageType::kHeartbeatReply}),
            Reaction("3: snapshot 6", {Fact::kSnapshotSent, Fact::kReplicationPaused}));
  member.give(Input::Kind::kUnreachable, 3);
  EXPECT_EQ(member.from(3, {.type = MessageType::kHeartbeatReply}), Reaction());
  EXPECT_EQ(member.progress(3), "StateSnapshot match=0 next=7 paused pendingSnap=6");
  EXPECT_EQ(member.give({.kind = Input::Kind::kSnapshotDone, .node = 3, .failed = true}),
            Reaction("", {Fact::kSnapshotFailed}));
  EXPECT_EQ(member.progress(3), "StateProbe match=0 next=1 paused");
  member.from(3, {.type = MessageType::kHeartbeatReply});
  EXPECT_EQ(member.give(Input::Kind::kSnapshotDone, 3), Reaction("", {Fact::kSnapshotSucceeded}));
  EXPECT_EQ(member.progress(3), "StateProbe match=0 next=7 paused");
}

TEST(Leader, ResumesWhenAFollowerReachesTheLogDuringASnapshot) {
  LoneMember member;
  member.lead({2});
  member.storage.serve({.index = 6, .term = 2});
  member.from(3, {.type = MessageType::kAppendReply, .index = 5, .reject = true});
  EXPECT_EQ(member.ack(3, 4), Reaction());
  EXPECT_EQ(member.ack(3, 5), Reaction("3: append 5+1 commit 6", {Fact::kSnapshotCaughtUp}));
  EXPECT_EQ(member.progress(3), "StateReplicate match=5 next=7 inflight=1");
}

TEST(Leader, CountsUncommittedBytesUntilTheyAreApplied) {
  LoneMember member({.uncommitted_bytes_max = 10});
  member.lead();
  member.propose("123456");
  EXPECT_EQ(member->proposable_bytes(), 4u);
  EXPECT_EQ(member.propose("12345"), Reaction("refused", {Fact::kProposalTooLarge}));
  member.ack(2, 7);
  EXPECT_EQ(member->proposable_bytes(), UINT64_MAX);
}

TEST(Leader, AnswersAReadAfterItsFirstCommitAndARoundOfHeartbeats) {
  LoneMember member;
  member.lead({});
  EXPECT_EQ(member.give(Input::Kind::kRead), Reaction());
  EXPECT_EQ(member.ack(2, 6), Reaction("2: heartbeat 6; 3: heartbeat 0; 2: append 6+0 commit 6"));
  member.from(3, {.type = MessageType::kReadIndex});
  EXPECT_EQ(member.from(2, {.type = MessageType::kHeartbeatReply, .read_number = 3}), Reaction());
  EXPECT_EQ(member.from(2, {.type = MessageType::kHeartbeatReply, .read_number = 1}),
            Reaction("read at 6"));
  member.from(3, {.type = MessageType::kHeartbeat, .term = 3});
  member.lead({});
  member.ack(2, 7);
  member.from(3, {.type = MessageType::kReadIndex});
  EXPECT_EQ(member.from(2, {.type = MessageType::kHeartbeatReply, .read_number = 1}),
            Reaction("3: read at 7"));
}

TEST(Members, OnlyOneChangeIsUnderWay) {
  LoneMember member({}, {{1, 2}, {}, {}, {}});
  member.lead({2});
  EXPECT_EQ(member.change(std::vector<Change>(kChangesMax + 1)), Reaction("refused"));
  EXPECT_EQ(member.change({}), Reaction("2: append 6+1 commit 6", {Fact::kChangeRefused}));
  EXPECT_EQ(member.change({{Change::Type::kAddLearner, 3}}, ConfChange::Transition::kJointExplicit),
            Reaction("2: append 7+1 commit 6"));
  EXPECT_EQ(member.change({{Change::Type::kAddLearner, 4}}),
            Reaction("2: append 8+1 commit 6", {Fact::kChangeRefused}));
  EXPECT_EQ(member.ack(2, 9),
            Reaction("2: append 9+0 commit 9; 3: append 8+1 commit 9", {Fact::kConfigSwitched}));
  EXPECT_EQ(member.change({{Change::Type::kAddLearner, 4}}),
            Reaction("2: append 9+1 commit 9", {Fact::kChangeRefused}));
  EXPECT_EQ(member.change({}), Reaction("2: append 10+1 commit 9"));
  member.ack(2, 11);
  EXPECT_EQ(describe(member->tracker().config), "voters=(1 2) learners=(3)");
  EXPECT_EQ(member.progress(3), "StateProbe match=0 next=9 learner paused");
}

TEST(Members, ANewLeaderChangesNothingBeforeItHasAppliedItsLog) {
  LoneMember member;
  member.from(2, {.type = MessageType::kAppend, .log_term = 1, .index = 5, .entries = {{1, 6}}});
  member.lead({});
  EXPECT_EQ(member.change({{Change::Type::kAddLearner, 4}}), Reaction("", {Fact::kChangeRefused}));
}

TEST(Members, AJointConfigurationEndsAfterAFailedTransfer) {
  LoneMember member({.heartbeat_ticks = 9});
  member.lead({2});
  member.change({{Change::Type::kAddLearner, 3}}, ConfChange::Transition::kJointImplicit);
  member.propose();
  member.give(Input::Kind::kTransfer, 3);
  EXPECT_EQ(member.ack(2, 7), Reaction("2: append 8+0 commit 7",
                                       {Fact::kConfigSwitched, Fact::kProposalDuringTransfer,
                                        Fact::kAutoLeaveRefused}));
  EXPECT_EQ(describe(member->tracker().config),
            "voters=(1 2)&&(1 2 3) learners_next=(3) autoleave");
  member.tick(9);
  EXPECT_EQ(member.tick(), Reaction("2: append 8+1 commit 7", {Fact::kAutoLeft}));
  EXPECT_EQ(member.ack(2, 8), Reaction("2: append 9+0 commit 8"));
  member.ack(2, 9);
  EXPECT_EQ(describe(member->tracker().config), "voters=(1 2) learners=(3)");
}

TEST(Members, FewerVotersDecideWhatWasWaitingForTheRemovedOne) {
  LoneMember member({}, {{1, 2}, {}, {3}, {}});
  member.lead();
  member.change({{Change::Type::kRemove, 2}});
  member.propose();
  member.give(Input::Kind::kRead);
  member.give(Input::Kind::kTransfer, 2);
  EXPECT_EQ(
      member.ack(2, 7),
      Reaction("2: append 8+0 commit 7; 3: append 8+0 commit 7; 3: append 8+0 commit 8; read at 6",
               {Fact::kConfigSwitched}));
  EXPECT_EQ(member.propose(), Reaction("3: append 8+1 commit 8; 3: append 9+0 commit 9"));
}

TEST(Members, ARemovedLeaderAppendsNothing) {
  for (const bool steps_down : {false, true}) {
    LoneMember member({.step_down_on_removal = steps_down});
    member.lead();
    member.change({{Change::Type::kRemove, 1}});
    member.ack(2, 7);
    EXPECT_EQ(member->role(), steps_down ? Role::kFollower : Role::kLeader);
    EXPECT_EQ(member.propose().sent, "refused");
  }
}

}  // namespace
}  // namespace coracle::raft
