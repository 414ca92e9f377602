// SPDX-License-Identifier: GPL-2.0-or-later
// Votes, pre-votes and their timing.
#include <set>

#include <gtest/gtest.h>

#include "tests/unit/raft/lone_member.h"

namespace coracle::raft {
namespace {

TEST(Election, AMajorityOfVotesMakesALeader) {
  LoneMember member;
  EXPECT_EQ(member.give(Input::Kind::kCampaign),
            Reaction("2: vote 2 last 5@1; 3: vote 2 last 5@1",
                     {Fact::kElectionStarted, Fact::kBecameCandidate, Fact::kVoteAsked,
                      Fact::kVoteAsked, Fact::kVoteCounted, Fact::kVotesTallied}));
  EXPECT_EQ(member.propose(), Reaction("refused", {Fact::kProposalWithoutLeader}));
  EXPECT_EQ(member.give(Input::Kind::kRead), Reaction("refused", {Fact::kReadWithoutLeader}));
  EXPECT_EQ(member.from(3, {.type = MessageType::kTimeoutNow}),
            Reaction("", {Fact::kTimeoutIgnored}));
  EXPECT_EQ(member.from(3, {.type = MessageType::kPreVoteReply}), Reaction());
  EXPECT_EQ(member.from(9, {.type = MessageType::kVoteReply}), Reaction("refused"));
  EXPECT_EQ(member.from(3, {.type = MessageType::kVoteReply, .reject = true}),
            Reaction("", {Fact::kVoteCounted, Fact::kVotesTallied}));
  EXPECT_EQ(member->tracker().tally().granted, 1u);
  EXPECT_EQ(member->tracker().tally().rejected, 1u);
  EXPECT_EQ(member.from(2, {.type = MessageType::kVoteReply}),
            Reaction("2: append 5+1 commit 5; 3: append 5+1 commit 5",
                     {Fact::kVoteCounted, Fact::kVotesTallied, Fact::kBecameLeader}));
  EXPECT_EQ(member.progress(1), "StateReplicate match=6 next=7");
  EXPECT_EQ(member.give(Input::Kind::kCampaign), Reaction("", {Fact::kAlreadyLeader}));
}

TEST(Election, ACandidateYieldsToAMajorityOfRefusalsAndToALeader) {
  LoneMember member;
  member.give(Input::Kind::kCampaign);
  member.from(2, {.type = MessageType::kVoteReply, .reject = true});
  EXPECT_EQ(member.from(3, {.type = MessageType::kVoteReply, .reject = true}),
            Reaction("", {Fact::kVoteCounted, Fact::kVotesTallied, Fact::kBecameFollower}));
  EXPECT_EQ(member->vote(), 1u);
  member.give(Input::Kind::kCampaign);
  EXPECT_EQ(member->role(), Role::kCandidate);
  EXPECT_EQ(member.from(3, {.type = MessageType::kHeartbeat}),
            Reaction("3: alive", {Fact::kBecameFollower}));
  EXPECT_EQ(member->leader(), 3u);
}

TEST(Election, OneVoteATermGoesToALogThatIsNotBehind) {
  LoneMember member;
  EXPECT_EQ(member.from(2, {.type = MessageType::kVote, .term = 2, .log_term = 1, .index = 4}),
            Reaction("2: no 2", {Fact::kHigherTerm, Fact::kBecameFollower, Fact::kVoteRejected}));
  EXPECT_EQ(member.from(3, {.type = MessageType::kVote, .log_term = 1, .index = 5}),
            Reaction("3: yes 2", {Fact::kVoteCast}));
  EXPECT_EQ(member.from(3, {.type = MessageType::kVote, .log_term = 1, .index = 5}),
            Reaction("3: yes 2", {Fact::kVoteCast}));
  EXPECT_EQ(member.from(2, {.type = MessageType::kVote, .log_term = 1, .index = 9}),
            Reaction("2: no 2", {Fact::kVoteRejected}));
  EXPECT_EQ(member.from(2, {.type = MessageType::kPreVote, .term = 3, .log_term = 1, .index = 5}),
            Reaction("2: yes 3", {Fact::kVoteCast}));
  EXPECT_EQ(member->hard_state(), (HardState{2, 3, 5}));
  EXPECT_EQ(member.from(2, {.type = MessageType::kPreVote, .term = 1}),
            Reaction("2: no 2", {Fact::kVoteRejected}));
  EXPECT_EQ(member.from(2, {.type = MessageType::kHeartbeat, .term = 1}),
            Reaction("", {Fact::kLowerTerm}));
}

TEST(Election, AVoteOrAHeartbeatRestartsTheTimeout) {
  LoneMember member({.pre_vote = true});
  member.core->set_election_timeout(10);
  EXPECT_EQ(member.tick(9), Reaction());
  member.from(2, {.type = MessageType::kVote, .log_term = 1, .index = 5});
  EXPECT_EQ(member.tick(9), Reaction());
  member.from(2, {.type = MessageType::kHeartbeat});
  EXPECT_EQ(member.tick(9), Reaction());
  EXPECT_EQ(member.tick(),
            Reaction("2: prevote 2 last 5@1; 3: prevote 2 last 5@1",
                     {Fact::kElectionStarted, Fact::kBecamePreCandidate, Fact::kVoteAsked,
                      Fact::kVoteAsked, Fact::kVoteCounted, Fact::kVotesTallied}));
  EXPECT_EQ(member->leader(), kNobody);
  EXPECT_EQ(member->term(), 1u);
  EXPECT_EQ(member.tick(9), Reaction());
  EXPECT_EQ(
      member.from(2, {.type = MessageType::kPreVoteReply, .term = 2}),
      Reaction("2: vote 2 last 5@1; 3: vote 2 last 5@1",
               {Fact::kVoteCounted, Fact::kVotesTallied, Fact::kBecameCandidate, Fact::kVoteAsked,
                Fact::kVoteAsked, Fact::kVoteCounted, Fact::kVotesTallied}));
  member.core->set_election_timeout(10);
  EXPECT_EQ(member.tick(9), Reaction());
}

TEST(Election, EachTermDrawsATimeoutOfOneToTwoIntervals) {
  LoneMember member;
  std::set<int> timeouts;
  for (Term term = 1; term < 200; ++term) {
    int ticks = 0;
    for (; member->term() == term && ticks < 30; ++ticks)
      member.tick();
    timeouts.insert(ticks);
  }
  EXPECT_EQ(timeouts, (std::set<int>{10, 11, 12, 13, 14, 15, 16, 17, 18, 19}));
}

TEST(Election, ALearnerNeverCampaigns) {
  LoneMember member({}, {{2, 3}, {}, {1}, {}});
  EXPECT_EQ(member.tick(100), Reaction());
  EXPECT_EQ(member.give(Input::Kind::kCampaign), Reaction("", {Fact::kUnpromotable}));
}

TEST(Election, NoCampaignStartsBeforeACommittedChangeIsApplied) {
  for (const EntryType type : {EntryType::kNormal, EntryType::kConfChangeV2}) {
    LoneMember member({.applying_bytes_max = 1});
    const Payload data(encode(ConfChange{{}, {{Change::Type::kAddLearner, 4}}, {}}));
    const Message append{.type = MessageType::kAppend,
                         .to = 1,
                         .from = 2,
                         .term = 1,
                         .log_term = 1,
                         .index = 5,
                         .entries = {{1, 6}, {1, 7, type, data}},
                         .commit = 7};
    ASSERT_TRUE(member.core->give({.kind = Input::Kind::kMessage, .message = append}));
    EXPECT_EQ(member.give(Input::Kind::kCampaign).facts.front(),
              type == EntryType::kNormal ? Fact::kElectionStarted : Fact::kChangePending);
  }
}

TEST(Election, VotesThatArriveAfterTheTimeoutStillCount) {
  for (const bool counts : {false, true}) {
    LoneMember member({.pre_vote = true, .count_late_votes = counts},
                      {{1, 2, 3, 4, 5}, {}, {}, {}});
    member.from(2, {.type = MessageType::kTimeoutNow});
    member.from(5, {.type = MessageType::kVoteReply, .reject = true});
    member.give(Input::Kind::kCampaign);
    member.give(Input::Kind::kCampaign);
    EXPECT_EQ(member->tracker().tally().rejected, 0u);
    member.from(4, {.type = MessageType::kPreVoteReply, .term = 3});
    EXPECT_EQ(member.from(4, {.type = MessageType::kHeartbeatReply}), Reaction());
    EXPECT_EQ(member.from(2, {.type = MessageType::kVoteReply}), Reaction());
    EXPECT_EQ(member.from(3, {.type = MessageType::kVoteReply}).sent.starts_with("2: append 5+1"),
              counts);
    EXPECT_EQ(member->role(), counts ? Role::kLeader : Role::kPreCandidate);
  }
}

TEST(Election, LateVotesDoNotCarryOverToAnotherTerm) {
  LoneMember member({.pre_vote = true, .count_late_votes = true});
  member.from(2, {.type = MessageType::kTimeoutNow});
  member.give(Input::Kind::kCampaign);
  EXPECT_EQ(member.from(3, {.type = MessageType::kPreVoteReply, .term = 5, .reject = true}),
            Reaction("", {Fact::kHigherTerm, Fact::kBecameFollower}));
  member.give(Input::Kind::kCampaign);
  EXPECT_EQ(member.from(2, {.type = MessageType::kVoteReply}), Reaction());
}

TEST(Election, AFollowerProtectsItsLeaderUntilItForgetsIt) {
  LoneMember member({.check_quorum = true});
  member.from(2, {.type = MessageType::kHeartbeat, .term = 2});
  EXPECT_EQ(member.from(3, {.type = MessageType::kHeartbeat, .term = 1}), Reaction("3: ack 0"));
  EXPECT_EQ(member.from(3, {.type = MessageType::kVoteReply, .term = 1}),
            Reaction("", {Fact::kLowerTerm}));
  EXPECT_EQ(member.from(3, {.type = MessageType::kVote, .term = 3, .log_term = 1, .index = 5}),
            Reaction("", {Fact::kLeaseHolds}));
  EXPECT_EQ(member.from(3, {.type = MessageType::kHeartbeat, .term = 3}),
            Reaction("3: alive", {Fact::kHigherTerm, Fact::kBecameFollower}));
  EXPECT_EQ(member.give(Input::Kind::kForgetLeader), Reaction("", {Fact::kLeaderForgotten}));
  EXPECT_EQ(member.give(Input::Kind::kForgetLeader), Reaction());
  EXPECT_EQ(member.from(2, {.type = MessageType::kPreVote, .term = 4, .log_term = 1, .index = 5}),
            Reaction("2: yes 4", {Fact::kVoteCast}));
  member.from(3, {.type = MessageType::kHeartbeat});
  EXPECT_EQ(
      member.from(
          2, {.type = MessageType::kVote, .term = 4, .log_term = 1, .index = 5, .transfer = true}),
      Reaction("2: yes 4", {Fact::kHigherTerm, Fact::kBecameFollower, Fact::kVoteCast}));
}

TEST(Election, WithLeaseReadsNoLeaderIsForgotten) {
  LoneMember member({.check_quorum = true, .reads = Reads::kLease});
  member.from(2, {.type = MessageType::kHeartbeat});
  EXPECT_EQ(member.give(Input::Kind::kForgetLeader), Reaction("", {Fact::kForgetRefused}));
}

TEST(Election, ALeaderStepsDownAfterAnIntervalWithoutAQuorum) {
  LoneMember member({.heartbeat_ticks = 5, .check_quorum = true});
  member.lead();
  for (const MessageType reply : {MessageType::kAppendReply, MessageType::kHeartbeatReply}) {
    EXPECT_EQ(member.tick(4), Reaction());
    EXPECT_EQ(member.tick(), Reaction("2: heartbeat 6; 3: heartbeat 6"));
    EXPECT_EQ(member.tick(5), Reaction("2: heartbeat 6; 3: heartbeat 6"));
    EXPECT_EQ(member.from(2, {.type = reply, .index = 6}), Reaction());
  }
  member.tick(19);
  EXPECT_EQ(member.tick(), Reaction("", {Fact::kQuorumLost, Fact::kBecameFollower}));

  LoneMember unchecked;
  unchecked.lead();
  unchecked.tick(100);
  EXPECT_EQ(unchecked->role(), Role::kLeader);
}

TEST(Transfer, TheSuccessorIsAskedOnceItHasTheWholeLog) {
  LoneMember member({.heartbeat_ticks = 9}, {{1, 2, 3}, {}, {4}, {}});
  member.lead();
  EXPECT_EQ(member.give(Input::Kind::kTransfer, 9), Reaction("", {Fact::kUnknownPeer}));
  EXPECT_EQ(member.give(Input::Kind::kTransfer, 4), Reaction("", {Fact::kTransferToLearner}));
  EXPECT_EQ(member.give(Input::Kind::kTransfer, 2),
            Reaction("2: timeout", {Fact::kTransferStarted, Fact::kTimeoutSentAtOnce}));
  EXPECT_EQ(member.give(Input::Kind::kTransfer, 2), Reaction("", {Fact::kTransferRepeated}));
  EXPECT_EQ(member.propose(), Reaction("refused", {Fact::kProposalDuringTransfer}));
  EXPECT_EQ(member.give(Input::Kind::kTransfer, 1),
            Reaction("", {Fact::kTransferReplaced, Fact::kTransferToSelf}));
  member.propose();
  member.tick(8);
  EXPECT_EQ(member.give(Input::Kind::kTransfer, 3),
            Reaction("3: append 7+0 commit 6", {Fact::kTransferStarted}));
  EXPECT_EQ(member.ack(2, 7), Reaction("2: append 7+0 commit 7; 3: append 7+0 commit 7"));
  EXPECT_EQ(member.ack(3, 7), Reaction("3: timeout", {Fact::kTimeoutSent}));
  member.tick(9);
  EXPECT_EQ(member.propose().sent, "refused");
  member.tick();
  EXPECT_EQ(member.propose(), Reaction("2: append 7+1 commit 7; 3: append 7+1 commit 7"));
}

TEST(Transfer, TheSuccessorCampaignsWithoutAPreVote) {
  LoneMember member({.pre_vote = true});
  member.from(2, {.type = MessageType::kHeartbeat});
  EXPECT_EQ(
      member.from(2, {.type = MessageType::kTimeoutNow}),
      Reaction("2: vote 2 last 5@1 transfer; 3: vote 2 last 5@1 transfer",
               {Fact::kTimeoutReceived, Fact::kElectionStarted, Fact::kBecameCandidate,
                Fact::kVoteAsked, Fact::kVoteAsked, Fact::kVoteCounted, Fact::kVotesTallied}));
  EXPECT_EQ(member->leader(), kNobody);
}

TEST(Transfer, NothingOfOneLeadershipLastsIntoTheNext) {
  LoneMember member({.uncommitted_bytes_max = 10});
  member.lead({});
  member.give(Input::Kind::kRead);
  member.propose("0123456789");
  member.give(Input::Kind::kTransfer, 3);
  member.from(3, {.type = MessageType::kHeartbeat, .term = 3});
  member.lead({});
  EXPECT_EQ(member->proposable_bytes(), UINT64_MAX);
  EXPECT_EQ(member.ack(2, 8), Reaction("2: append 8+0 commit 8"));
  EXPECT_EQ(member.propose(), Reaction("2: append 8+1 commit 8"));
}

}  // namespace
}  // namespace coracle::raft
