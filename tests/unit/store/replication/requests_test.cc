// SPDX-License-Identifier: GPL-2.0-or-later
// Every write, read and change of members gets one answer in time, whatever happens to its member.
#include <gtest/gtest.h>

#include "store/backup/fence.h"
#include "tests/unit/store/replication/three_members.h"

namespace coracle::store {
namespace {

using Requests = ThreeMembers;

TEST_F(Requests, OneOfTwoClaimsOnTheLastUnitIsGranted) {
  for (const raft::NodeId at : {1u, 2u}) {
    Proposal first = put("a" + std::to_string(at));
    Proposal second = put("b" + std::to_string(at));
    first.claims = second.claims = {{"quota", 1, 1, group.store(1).version()}};
    const Answer& granted = propose(at, first);
    EXPECT_PRED2(contains, await(propose(at, second)), "the state changed after admission");
    EXPECT_EQ(granted.text, "ok");
  }
}

TEST_F(Requests, AFollowerThatLostARaceWritesNext) {
  ASSERT_EQ(await(propose(1, put("a"))), "ok");
  for (const bool returns : {true, false}) {
    const uint64_t version = group.store(1).get(api::kConfigMap, "d", "a")->version();
    Proposal stale = put("a", version - 1);
    stale.contended = true;
    EXPECT_PRED2(contains, await(propose(2, stale)), "has been modified");
    const Answer& of_leader = propose(1, put("a", version));
    EXPECT_EQ(await(propose(3, put("a", version))), "");
    EXPECT_EQ(of_leader.text, "");
    if (returns) propose(2, put("a", version));
    EXPECT_PRED2(contains, await(of_leader, milliseconds(returns ? 30 : 1000)),
                 returns ? "has been modified" : "ok");
  }
}

TEST_F(Requests, ARefusedWriteLeavesNothingPlanned) {
  Proposal misnamed = put("b");
  misnamed.name = "a";
  EXPECT_EQ(await(propose(1, misnamed)), "the object's name differs from its key");
  Proposal removal = put("a");
  removal.operation = Operation::kDelete;
  EXPECT_EQ(await(propose(1, removal)), "object not found");
  const uint64_t created = group.store(1).version() + 1;
  propose(1, put("a"));
  misnamed.expected = created;
  propose(1, misnamed);
  EXPECT_EQ(await(propose(1, put("a", created))), "ok");
  EXPECT_EQ(await(propose(2, put("a"))), "the object already exists");
}

TEST_F(Requests, AWriteThatReliesOnALeadershipEndsWithIt) {
  Proposal proposal = put("a");
  proposal.leader_term = group.store(1).leading_term();
  EXPECT_EQ(read(1, {.trust_leadership = true}).text, "at once");
  EXPECT_EQ(await(read(2, {.trust_leadership = true})), "ok");
  EXPECT_EQ(await(transfer(1, 2)), "ok");
  world.run_for(seconds(1));
  EXPECT_EQ(await(transfer(3, 1)), "ok");
  EXPECT_PRED2(contains, await(propose(1, proposal)), "the state changed");
}

TEST_F(Requests, AForwardedBackgroundWriteWaitsForASharedSync) {
  Proposal proposal = put("a");
  proposal.background = true;
  const Answer& answer = propose(2, proposal);
  EXPECT_EQ(await(answer, milliseconds(900)), "");
  EXPECT_EQ(await(answer, milliseconds(150)), "ok");
}

TEST_F(Requests, WithoutAQuorumEachKindHasItsTimeLimit) {
  ASSERT_EQ(await(propose(1, put("a"))), "ok");
  world.run_for(seconds(5));
  group.net().cut_off(1);
  Proposal hurried = put("b");
  hurried.deadline = world.now() + milliseconds(100);
  const Answer& conflicting = propose(1, put("a"));  // A newer leader may have deleted it.
  const Answer& change = add(1, "new");
  const Answer& hurried_read = read(1, {.deadline = hurried.deadline});
  EXPECT_PRED2(contains, await(propose(1, hurried), milliseconds(400)),
               "it is unknown whether the write was stored");
  EXPECT_PRED2(contains, hurried_read.text, "there is no leader");
  world.run_for(seconds(2));
  const Answer& early_read = read(1);
  EXPECT_EQ(conflicting.text, "");
  EXPECT_PRED2(contains, await(propose(1, put("c")), milliseconds(2200)), "there is no leader");
  EXPECT_PRED2(contains, conflicting.text, "it is unknown");
  EXPECT_EQ(early_read.text, "");
  EXPECT_PRED2(contains, await(early_read, milliseconds(2200)), "there is no leader");
  EXPECT_PRED2(contains, await(read(1), milliseconds(1200)), "there is no leader");
  EXPECT_EQ(await(add(1, "other")), "there is no leader");
  EXPECT_EQ(await(transfer(1, 2)), "there is no leader");
  EXPECT_PRED2(contains, await(change, seconds(3)), "unknown whether the change will be made");
}

TEST_F(Requests, ANewLeaderSettlesWhatWasSentToTheOldOne) {
  group.kill(group.peer(1));
  const Answer& write = propose(3, put("a"));
  const Answer& confirmed = read(3);
  world.run_for(milliseconds(1));
  for (const raft::NodeId at : {2u, 3u})
    group.peer(at).transport->refuse_call_to(1);
  EXPECT_EQ(await(confirmed, milliseconds(100)), "ok");
  EXPECT_PRED2(contains, await(write), "the leader changed");
  EXPECT_EQ(standing(3).leader, 2u);
}

TEST_F(Requests, ALostReadRequestIsRepeated) {
  group.net().cut(2, 1);
  const Answer& answer = read(2);
  EXPECT_EQ(await(answer), "");
  group.net().heal();
  EXPECT_EQ(await(answer, milliseconds(1500)), "ok");
}

TEST_F(Requests, CallersThatWereForgottenGetNoAnswer) {
  for (const Duration after : {Duration{}, nanoseconds(1000)}) {
    Answer& write = propose(2, put("a"));
    Answer& confirmed = read(2);
    Answer& change = add(2, "m1");
    const Answer& other = read(2);
    change.handle.cancel();
    if (after.ns > 0) world.run_for(after);
    write.handle.cancel();
    confirmed.handle.cancel();
    Answer& moved = transfer(2, 3);
    moved.handle.cancel();
    world.run_for(seconds(5));
    EXPECT_EQ(write.text + confirmed.text + change.text + moved.text, "");
    EXPECT_EQ(other.text, "ok");
  }
}

TEST_F(Requests, ClosingAnswersEverybodyAndAcceptsNothingMore) {
  const Answer& write = propose(2, put("a"));
  const Answer& confirmed = read(2);
  const Answer& change = add(2, "new");
  EXPECT_TRUE(group.store(2).close());
  EXPECT_EQ(write.text, "the store closed before the outcome was known");
  EXPECT_EQ(confirmed.text, "the store is closing");
  EXPECT_EQ(change.text, "the store is closing");
  EXPECT_EQ(await(propose(2, put("b"))), "the store is closing");
}

TEST_F(Requests, AFailedDiskAnswersEverybodyAndSilencesItsMember) {
  port_sim::SimDisk& disk = group.peer(2).machine->disk();
  disk.faults().io_error_at = disk.platter().operations() + 1;
  group.net().cut(2, 1);
  const std::vector<const Answer*> waiting = {&propose(2, put("a")), &read(2), &add(2, "new")};
  EXPECT_EQ(await(propose(1, put("b"))), "ok");
  for (const Answer* answer : waiting)
    EXPECT_PRED2(contains, await(*answer), "the disk failed");
  EXPECT_PRED2(contains, await(read(2)), "the disk failed");
  EXPECT_TRUE(standing(2).failed && group.store(2).figures().read_only);
  group.net().heal();
  world.run_for(seconds(2));
  EXPECT_EQ(await(transfer(1, 2)), "m2 is unreachable");
  EXPECT_EQ(group.store(2).close().error().message, "the disk failed");
}

TEST_F(Requests, AHangingDiskIsReportedAfterSixSecondsAndItsLeaderIsReplaced) {
  hang_log(1, true);
  const Answer& write = propose(1, put("a"));
  world.run_for(milliseconds(5900));
  EXPECT_FALSE(standing(1).stalled);
  EXPECT_PRED2(contains, await(write, seconds(1)), "does not respond: it is unknown");
  EXPECT_TRUE(standing(1).stalled);
  EXPECT_EQ(standing(3).leader, 2u);
  EXPECT_EQ(await(propose(1, put("b"))), "the disk of this server does not respond");
  EXPECT_EQ(await(read(1)), "the disk of this server does not respond");
  hang_log(1, false);
  world.run_for(seconds(1));
  EXPECT_EQ(await(propose(1, put("b"))), "ok");
}

TEST_F(Requests, AMemberOfAReplacedClusterRefusesEverythingAndStaysFenced) {
  group.net().cut_off(2);
  const std::vector<const Answer*> waiting = {&propose(2, put("a")), &read(2), &add(2, "new")};
  world.run_for(milliseconds(1));
  EXPECT_TRUE(group.store(2).may_serve_cached());
  group.peer(2).transport->events().on_superseded(99);
  for (const Answer* answer : waiting)
    EXPECT_PRED2(contains, await(*answer, milliseconds(1)), "was removed from the cluster");
  EXPECT_PRED2(contains, await(read(2)), "move " + group.peer(2).options.directory + " away");
  EXPECT_TRUE(standing(2).removed);
  EXPECT_FALSE(group.store(2).may_serve_cached());
  group.kill(group.peer(2));
  EXPECT_EQ(fenced_by(group.peer(2).options.directory, group.peer(2).machine->disk()), 99u);
  EXPECT_PRED2(contains, group.open(group.peer(2)).error().message, "former member");
}

TEST_F(Requests, ChangesOfMembersAreRefusedByNameThroughAnyMember) {
  for (const raft::NodeId at : {1u, 2u}) {
    const Answer& first = add(at, "a" + std::to_string(at));
    EXPECT_EQ(await(remove(at, 3)), "another membership change is in progress");
    EXPECT_EQ(await(first), "ok");
    world.run_for(seconds(1));
    EXPECT_EQ(await(transfer(at, 4)), "only a voter can become the leader");
    EXPECT_EQ(await(transfer(at, 9)), "no such member");
    EXPECT_EQ(await(transfer(at, 1)), "ok");
  }
  group.net().cut_off(3);
  EXPECT_PRED2(contains, await(transfer(2, 3), seconds(5)), "leadership transfer timed out");
}

TEST_F(Requests, ANewLeaderFindsOutWhoAnswersBeforeItRemovesAMember) {
  group.net().cut_off(3);
  ASSERT_EQ(await(transfer(1, 2)), "ok");
  world.run_for(milliseconds(50));
  const Answer& answer = remove(2, 1);
  EXPECT_EQ(await(answer, seconds(1)), "");
  EXPECT_PRED2(contains, await(answer, seconds(1)),
               "there would be no quorum, because m3 is unreachable");
}

}  // namespace
}  // namespace coracle::store
