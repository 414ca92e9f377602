// SPDX-License-Identifier: GPL-2.0-or-later
// Several members: what a client may rely on wherever it asks.
#include <gtest/gtest.h>

#include "base/log.h"
#include "store/replication/roster.h"
#include "tests/sim/filler.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

struct Confirmed {
  void on_confirmed(Result<> result) {
    count++;
    ok = static_cast<bool>(result);
  }
  int count = 0;
  bool ok = false;
};

struct GroupTest : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
  }
  void grow(size_t voters, size_t learners = 0) {
    const Result<> grown = group.grow(voters, learners);
    ASSERT_TRUE(grown) << grown.error().message;
    ASSERT_TRUE(group.settle_all());
  }
  std::unique_ptr<Outcome> propose(raft::NodeId at,
                                   const std::string& name,
                                   const std::string& value,
                                   uint64_t expected = 0) {
    auto outcome = std::make_unique<Outcome>();
    outcome->handle += group.store(at).propose(
        {Operation::kPut, &api::kConfigMap, "d", name, config_map("d", name, value), expected},
        outcome->callback());
    return outcome;
  }
  void settle(const Outcome& outcome) {
    world.run_until([&] { return outcome.count > 0; }, seconds(60));
  }
  uint64_t put(raft::NodeId at,
               const std::string& name,
               const std::string& value,
               uint64_t expected = 0) {
    const auto outcome = propose(at, name, value, expected);
    settle(*outcome);
    return outcome->ok() ? outcome->change->version : 0;
  }
  std::string value(raft::NodeId at, const std::string& name) {
    const api::ObjectRef object = group.store(at).get(api::kConfigMap, "d", name);
    return object ? std::string(Bench::value_in(object->text())) : "";
  }
  bool confirm(raft::NodeId at) {
    Confirmed confirmed;
    const Handle handle = group.store(at).confirm({&confirmed, &Confirmed::on_confirmed});
    if (!handle.is_pending()) return true;
    world.run_until([&] { return confirmed.count > 0; }, seconds(30));

    return confirmed.ok;
  }

  // The leader of three dies, and another member comes that wants a vote.
  void join_beside_a_dead_voter() {
    grow(3);
    dead = group.leader()->id;
    group.cut_power(group.peer(dead));
    const Result<raft::NodeId> added = group.add(true);
    ASSERT_TRUE(added) << added.error().message;
    newcomer = *added;
    ASSERT_TRUE(group.settle_all());
    world.run_for(seconds(5));
  }

  port_sim::World world{7};
  sim::StoreGroup group{world, 7};
  raft::NodeId dead = raft::kNobody;
  raft::NodeId newcomer = raft::kNobody;
};

TEST_F(GroupTest, ThreeMembersHoldTheSame) {
  grow(3);
  const uint64_t version = put(1, "a", "1");
  ASSERT_NE(version, 0u);
  ASSERT_TRUE(group.settle_all());
  for (raft::NodeId id = 1; id <= 3; ++id) {
    EXPECT_EQ(value(id, "a"), "1") << id;
    EXPECT_EQ(group.store(id).get(api::kConfigMap, "d", "a")->version(), version);
    EXPECT_EQ(group.store(id).membership().members().size(), 3u);
  }
}

TEST_F(GroupTest, WritesThroughAFollowerAreAnsweredThere) {
  grow(3);
  for (raft::NodeId id = 1; id <= 3; ++id)
    EXPECT_NE(put(id, "k" + std::to_string(id), "v"), 0u);
  const auto again = propose(3, "k1", "w");
  settle(*again);
  ASSERT_TRUE(again->error);
  EXPECT_EQ(again->error->code, Code::kAlreadyExists);
  EXPECT_EQ(value(3, "k1"), "v") << "what it was refused for is known here";
}

TEST_F(GroupTest, WhatIsPlannedForALeaderIsVoidOnceAnotherLeads) {
  grow(3);
  const raft::NodeId leader = group.leader()->id;
  for (raft::NodeId at = 1; at <= 3; ++at) {
    const std::string name = "k" + std::to_string(at);
    Proposal proposal{Operation::kPut, &api::kConfigMap, "d", name, config_map("d", name, "v"), 0};
    proposal.for_leader = true;
    Outcome outcome;
    outcome.handle += group.store(at).propose(std::move(proposal), outcome.callback());
    settle(outcome);
    EXPECT_EQ(outcome.ok(), at == leader);
    if (outcome.error) {
      EXPECT_EQ(outcome.error->code, Code::kUnavailable);
    }
    EXPECT_EQ(value(leader, name), at == leader ? "v" : "");
  }
}

TEST_F(GroupTest, TextsArePackedInTheLog) {
  grow(3);
  const std::string plain(500, 'y');
  const auto in_log_of = [&](raft::NodeId id) {
    port_sim::SimDisk& disk = group.peer(id).machine->disk();
    std::string log;
    const auto names = disk.list("/var/lib/coracle/store/log");
    for (const std::string& name : *names)
      log += *disk.read_file("/var/lib/coracle/store/log/" + name, 1 << 20);
    return log.find(plain) != std::string::npos;
  };
  for (raft::NodeId id = 1; id <= 2; ++id)
    ASSERT_NE(put(id, std::to_string(id), plain), 0u);
  ASSERT_TRUE(group.settle_all());
  for (raft::NodeId id = 1; id <= 3; ++id) {
    EXPECT_FALSE(in_log_of(id)) << id;
    EXPECT_EQ(value(id, "1"), plain);
  }
}

TEST_F(GroupTest, AConfirmedReadMissesNothing) {
  grow(3);
  uint64_t version = 0;
  for (int i = 0; i < 20; ++i) {
    const raft::NodeId writer = 1 + static_cast<raft::NodeId>(i) % 3;
    version = put(writer, "a", std::to_string(i), version);
    ASSERT_NE(version, 0u);
    const raft::NodeId reader = 1 + static_cast<raft::NodeId>(i + 1) % 3;
    ASSERT_TRUE(confirm(reader));
    EXPECT_EQ(value(reader, "a"), std::to_string(i));
  }
}

TEST_F(GroupTest, ALostLeaderIsReplacedWithinTwoSeconds) {
  grow(3);
  sim::StoreGroup::Peer* old = group.leader();
  ASSERT_NE(old, nullptr);
  const uint64_t version = put(old->id, "a", "1");
  group.cut_power(*old);
  const Mono cut = world.now();
  const raft::NodeId other = old->id == 1 ? 2 : 1;
  uint64_t next = 0;
  while (next == 0 && world.now() - cut < seconds(10))
    next = put(other, "a", "2", version);
  EXPECT_NE(next, 0u);
  EXPECT_LE((world.now() - cut).ns, seconds(2).ns);
  ASSERT_TRUE(group.open(*old));
  ASSERT_TRUE(group.settle_all());
  EXPECT_EQ(value(old->id, "a"), "2");
}

// A dead leader is called again and again while the votes for the next one are written to disks
// that take their time: none of these calls may begin yet another election.
TEST_F(GroupTest, ADeadLeaderIsReplacedInOneTermOnSlowDisks) {
  grow(3);
  sim::StoreGroup::Change moved;
  moved.handle += group.leader()->store->membership().transfer(2, moved.callback());
  ASSERT_TRUE(world.run_until([&] { return group.leader() == group.find(2); }, seconds(10)));
  ASSERT_TRUE(group.settle_all());
  const uint64_t term = group.store(2).membership().standing().term;
  group.kill(group.peer(2));
  for (const raft::NodeId id : {1, 3})
    group.peer(id).machine->job_latency = {milliseconds(120), milliseconds(160)};
  const Mono killed = world.now();
  while (group.leader() == nullptr && world.now() - killed < seconds(5)) {
    for (const raft::NodeId id : {1, 3})
      group.peer(id).transport->refuse_call_to(2);
    world.run_for(milliseconds(40));
  }
  EXPECT_LE((world.now() - killed).ns, milliseconds(700).ns);
  ASSERT_NE(group.leader(), nullptr);
  EXPECT_EQ(group.leader()->store->membership().standing().term, term + 1);
}

TEST_F(GroupTest, WithoutAQuorumNothingIsAcknowledgedAndReadsWait) {
  grow(3);
  const raft::NodeId left = group.leader()->id;
  for (raft::NodeId id = 1; id <= 3; ++id) {
    if (id != left) group.cut_power(group.peer(id));
  }
  const auto outcome = propose(left, "a", "1");
  settle(*outcome);
  ASSERT_TRUE(outcome->error);
  EXPECT_TRUE(outcome->error->code == Code::kTimeout || outcome->error->code == Code::kUnavailable);
  EXPECT_FALSE(confirm(left));
  const auto later = propose(left, "b", "1");
  settle(*later);
  ASSERT_TRUE(later->error);
  EXPECT_EQ(later->error->code, Code::kUnavailable);
  EXPECT_EQ(later->error->retry_after_s, 1u);
}

TEST_F(GroupTest, ALaggingMemberGetsASnapshot) {
  grow(3);
  const raft::NodeId away = group.leader()->id == 3 ? 2 : 3;
  group.kill(group.peer(away));
  uint64_t version = 0;
  for (int i = 0; i < 600; ++i) {
    version = put(group.leader()->id, "a", std::to_string(i) + sim::filler(1500), version);
    ASSERT_NE(version, 0u) << i;
  }
  const uint64_t before = group.net().snapshots();
  ASSERT_TRUE(group.open(group.peer(away)));
  const auto old = group.store(away).position_after(group.store(away).version());
  ASSERT_TRUE(group.settle_all());
  EXPECT_GT(group.net().snapshots(), before);
  EXPECT_EQ(value(away, "a").substr(0, 3), "599");
  Position position = *old;
  api::Change change;
  EXPECT_EQ(group.store(away).read(position, change), RingRead::kLost) << "watchers start anew";
  ASSERT_NE(put(away, "b", "1"), 0u);
  group.cut_power(group.peer(away));
  ASSERT_TRUE(group.open(group.peer(away)));
  ASSERT_TRUE(group.settle_all());
  EXPECT_EQ(value(away, "b"), "1");
}

// What is written while a snapshot is on its way is more than the log holds at rest.
TEST_F(GroupTest, ALaggingMemberCatchesUpWhileOthersWrite) {
  grow(3);
  const raft::NodeId lead = group.leader()->id;
  const raft::NodeId away = lead == 3 ? 2 : 3;
  group.kill(group.peer(away));
  for (int i = 0; i < 60; ++i)
    ASSERT_NE(put(lead, "k" + std::to_string(i), sim::filler(20'000)), 0u) << i;
  group.net().chunk_time = milliseconds(25);
  ASSERT_TRUE(group.open(group.peer(away)));
  const uint64_t before = group.net().snapshots();
  const Mono begin = world.now();
  const auto lag = [&] { return group.store(lead).version() - group.store(away).version(); };
  uint64_t version = 0;
  uint64_t written = 0;
  for (int i = 0; lag() > 8 || group.net().snapshots() == before; ++i) {
    ASSERT_LT((world.now() - begin).ns, seconds(10).ns) << "it lags by " << lag();
    version = put(lead, "busy", std::to_string(i) + sim::filler(4000), version);
    ASSERT_NE(version, 0u) << i;
    written += 4000;
  }
  EXPECT_EQ(group.net().snapshots(), before + 1);
  EXPECT_GT(written, group.segments * group.segment_bytes);
  EXPECT_LE(group.store(lead).figures().log_bytes, 16 * group.segment_bytes);
}

struct Mirror {
  void on_change(const api::Change& change) {
    const std::string key = change.after->key();
    if (change.type == api::ChangeType::kDeleted) {
      values.erase(key);
    } else {
      values[key] = std::string(change.after->text());
    }
  }
  std::map<std::string, std::string> values;
  Callback<const api::Change&> callback() { return {this, &Mirror::on_change}; }
  Handle handle;
};

TEST_F(GroupTest, FeedsHearWhatASnapshotChanged) {
  grow(3);
  const raft::NodeId lead = group.leader()->id;
  const raft::NodeId away = lead == 3 ? 2 : 3;
  Mirror mirror;
  mirror.handle += group.store(away).subscribe(mirror.callback());
  const uint64_t gone = put(lead, "gone", "1");
  put(lead, "kept", "1");
  ASSERT_TRUE(group.settle_all());
  group.net().cut_off(away);
  Outcome removed;
  removed.handle += group.store(lead).propose(
      {Operation::kDelete, &api::kConfigMap, "d", "gone", "", gone}, removed.callback());
  settle(removed);
  uint64_t version = 0;
  for (int i = 0; i < 400; ++i)
    version = put(lead, "a", std::to_string(i) + sim::filler(1500), version);
  group.net().heal();
  ASSERT_TRUE(group.settle_all());
  EXPECT_GT(group.net().snapshots(), 0u);
  std::map<std::string, std::string> should;
  auto rows = group.store(away).rows(api::storage_prefix(api::kConfigMap), "", 0);
  for (Rows::Row row; rows && *(*rows)->next(row);)
    should[std::string(row.key)] = std::string(row.text);
  EXPECT_EQ(should.size(), 2u);
  EXPECT_EQ(mirror.values, should);
}

// Counts the changes that it hears of in one turn of the loop.
struct TurnCounter final : port::TurnEnd {
  TurnCounter(Store& watched, port::Clock& loop) : store(watched), clock(loop) {}
  void on_change(const api::Change&) {
    total++;
    most = std::max(most, ++in_turn);
    served_early = served_early || store.may_serve_cached();
    clock.at_turn_end(*this);
  }
  void on_turn_end() override { in_turn = 0; }

  Store& store;
  port::Clock& clock;
  int total = 0;
  int in_turn = 0;
  int most = 0;
  bool served_early = false;
  Callback<const api::Change&> callback() { return {this, &TurnCounter::on_change}; }
  Handle handle;
};

TEST_F(GroupTest, ASnapshotIsComparedInSlices) {
  grow(3);
  const raft::NodeId lead = group.leader()->id;
  const raft::NodeId away = lead == 3 ? 2 : 3;
  ASSERT_TRUE(group.settle_all());
  group.net().cut_off(away);
  for (int i = 0; i < 800; ++i)
    put(lead, std::to_string(i), sim::filler(1500));
  TurnCounter counter(group.store(away), group.peer(away).machine->clock());
  counter.handle += group.store(away).subscribe(counter.callback());
  group.net().heal();
  ASSERT_TRUE(group.settle_all());
  world.run_for(seconds(1));
  counter.handle.cancel();
  EXPECT_GT(group.net().snapshots(), 0u);
  EXPECT_EQ(counter.total, 800);
  EXPECT_LT(counter.most, 300);
  EXPECT_FALSE(counter.served_early);
  EXPECT_TRUE(group.store(away).may_serve_cached());
}

TEST_F(GroupTest, AWholeClusterSurvivesAPowerCut) {
  grow(3);
  uint64_t version = 0;
  for (int i = 0; i < 30; ++i)
    version = put(1 + static_cast<raft::NodeId>(i) % 3, "a", std::to_string(i), version);
  for (raft::NodeId id = 1; id <= 3; ++id)
    group.cut_power(group.peer(id));
  for (raft::NodeId id = 1; id <= 3; ++id) {
    const Result<> opened = group.open(group.peer(id));
    ASSERT_TRUE(opened) << opened.error().message;
  }
  ASSERT_TRUE(group.settle_all());
  for (raft::NodeId id = 1; id <= 3; ++id)
    EXPECT_EQ(value(id, "a"), "29");
}

TEST_F(GroupTest, AnIsolatedMemberRestartsWithAllThatItApplied) {
  grow(3, 1);
  ASSERT_NE(put(1, "a", "last"), 0u);
  ASSERT_TRUE(group.settle_all());
  for (raft::NodeId id = 1; id <= 4; ++id)
    group.net().cut_off(id);
  world.run_for(seconds(6));
  for (raft::NodeId id = 1; id <= 4; ++id) {
    group.cut_power(group.peer(id));
    ASSERT_TRUE(group.open(group.peer(id)));
    EXPECT_EQ(value(id, "a"), "last") << id;
  }
}

TEST_F(GroupTest, LearnersFollowAndForwardButDoNotCount) {
  grow(1, 2);
  EXPECT_NE(put(3, "a", "1"), 0u);
  ASSERT_TRUE(confirm(2));
  EXPECT_EQ(value(2, "a"), "1");
  group.kill(group.peer(2));
  group.kill(group.peer(3));
  EXPECT_NE(put(1, "b", "1"), 0u);
}

TEST_F(GroupTest, MembersAreRemovedTransferredAndNeverReused) {
  grow(3);
  const raft::NodeId lead = group.leader()->id;
  const raft::NodeId to = lead == 1 ? 2 : 1;
  sim::StoreGroup::Change moved;
  moved.handle += group.store(to).membership().transfer(to, moved.callback());
  world.run_until([&] { return moved.done; }, seconds(20));
  ASSERT_TRUE(moved.outcome) << moved.outcome.error().message;
  EXPECT_EQ(group.store(to).membership().standing().leader, to);

  sim::StoreGroup::Change removed;  // at once, as who removes the leader does
  removed.handle += group.store(to).membership().remove(lead, removed.callback());
  world.run_until([&] { return removed.done; }, seconds(20));
  ASSERT_TRUE(removed.outcome) << removed.outcome.error().message;
  EXPECT_EQ(group.store(to).membership().members().size(), 2u);
  group.kill(group.peer(lead));
  EXPECT_NE(put(to, "a", "1"), 0u);
  const Result<raft::NodeId> fresh = group.add(true);
  ASSERT_TRUE(fresh) << fresh.error().message;
  EXPECT_EQ(*fresh, 4u);

  sim::StoreGroup::Change unknown;
  unknown.handle += group.store(to).membership().remove(lead, unknown.callback());
  world.run_until([&] { return unknown.done; }, seconds(20));
  EXPECT_EQ(unknown.outcome.error().code, Code::kNotFound);
}

// With four voters, two of them dead, nobody could be removed any more.
TEST_F(GroupTest, ANewcomerBesideADeadVoterIsNotWhatTheQuorumHangsOn) {
  ASSERT_NO_FATAL_FAILURE(join_beside_a_dead_voter());
  group.cut_power(group.peer(newcomer));
  ASSERT_TRUE(group.settle_leader());
  const raft::NodeId lead = group.leader()->id;
  EXPECT_NE(put(lead, "a", "1"), 0u);
  sim::StoreGroup::Change removed;
  removed.handle += group.store(lead).membership().remove(dead, removed.callback());
  world.run_until([&] { return removed.done; }, seconds(20));
  ASSERT_TRUE(removed.outcome) << removed.outcome.error().message;
  ASSERT_TRUE(group.open(group.peer(newcomer)));
  EXPECT_TRUE(world.run_until([&] { return group.votes(newcomer); }, seconds(20)));
}

TEST_F(GroupTest, WhoWaitsGetsTheVoteOfADeadVoterInTheSameStep) {
  ASSERT_NO_FATAL_FAILURE(join_beside_a_dead_voter());
  ASSERT_TRUE(group.unpromoted()) << "beside a dead voter it has to wait";
  sim::StoreGroup::Change removed;
  removed.handle += group.leader()->store->membership().remove(dead, removed.callback());
  const auto voters = [&] {
    const auto members = group.leader()->store->membership().members();
    return std::count_if(members.begin(), members.end(),
                         [](const Member& one) { return one.role == MemberRole::kVoter; });
  };
  ASSERT_TRUE(world.run_until([&] { return removed.done || voters() != 3; }, seconds(20)));
  EXPECT_EQ(voters(), 3);
  ASSERT_TRUE(removed.outcome) << removed.outcome.error().message;
  EXPECT_TRUE(world.run_until([&] { return group.votes(newcomer); }, seconds(1)));
  // The joint configuration is left by itself: the next change is taken.
  world.run_for(seconds(1));
  const Result<raft::NodeId> next = group.add(false);
  EXPECT_TRUE(next) << next.error().message;
  EXPECT_NE(put(group.leader()->id, "a", "1"), 0u);
}

TEST_F(GroupTest, ABackupBecomesANewClusterWhoseVersionsGoOn) {
  grow(3);
  const uint64_t version = put(1, "a", "1");
  for (int i = 0; i < 200; ++i)
    put(1, "k" + std::to_string(i), sim::filler(700));
  auto source = group.store(1).backup();
  ASSERT_TRUE(source) << source.error().message;
  const uint64_t later = put(1, "later", "1");
  std::string bytes;
  for (std::string chunk; *(*source)->next(chunk);)
    bytes += chunk;
  source->reset();

  port_sim::Machine& spare = world.machine("spare");
  port_sim::SimDisk& disk = spare.disk();
  ASSERT_TRUE(disk.write_file("/backup", bytes, 0600));
  std::string rotten = bytes;
  rotten[rotten.size() / 2] = static_cast<char>(rotten[rotten.size() / 2] ^ 4);
  ASSERT_TRUE(disk.write_file("/rotten", rotten, 0600));
  StoreOptions options;
  options.directory = "/restored";
  options.entropy = 99;
  options.self.name = "spare";
  EXPECT_EQ(restore_store(options, disk, "/rotten").error().code, Code::kCorrupt);
  const Result<> restored = restore_store(options, disk, "/backup");
  ASSERT_TRUE(restored) << restored.error().message;
  EXPECT_EQ(restore_store(options, disk, "/backup").error().code, Code::kConflict);

  const auto log_queue = spare.create_queue();
  const auto database_queue = spare.create_queue();
  auto store = open_store(options, spare.clock(), disk, *log_queue, *database_queue);
  ASSERT_TRUE(store) << store.error().message;
  EXPECT_GT((*store)->version(), later);
  EXPECT_EQ((*store)->get(api::kConfigMap, "d", "a")->version(), version);
  EXPECT_TRUE((*store)->get(api::kConfigMap, "d", "k199"));
  EXPECT_FALSE((*store)->get(api::kConfigMap, "d", "later"));
  EXPECT_NE((*store)->membership().cluster(), group.store(1).membership().cluster());
  EXPECT_EQ((*store)->membership().members().front().name, "spare");
  EXPECT_TRUE((*store)->membership().standing().leading);
}

TEST_F(GroupTest, AnEntryIsStoredOrRefusedWhateverTheLengthOfItsKey) {
  group.segment_bytes = 256 * 1024;  // so that the texts are too long to be packed
  grow(3);
  for (raft::NodeId at = 1; at <= 3; ++at) {
    // The entry has the name three times: as the key, the name and the UID.
    const std::string fits(85'000 + at, 'n');
    EXPECT_NE(put(at, fits, "1"), 0u) << at;
    for (const size_t bytes : {87'400u, 120'000u, 600'000u}) {
      const auto outcome = propose(at, std::string(bytes, 'n'), "1");
      settle(*outcome);
      ASSERT_TRUE(outcome->error) << bytes << " at " << at;
      ASSERT_EQ(outcome->error->code, Code::kTooLarge) << bytes << " at " << at;
    }
  }
  EXPECT_NE(put(1, "afterwards", "1"), 0u);
}

TEST_F(GroupTest, ALongKeyIsCopiedBySnapshotsAndBackups) {
  grow(1);
  const std::string name(10'000, 'n');
  ASSERT_NE(put(1, name, "1"), 0u);
  std::string bytes;
  auto source = group.store(1).backup().value();
  for (std::string chunk; source->next(chunk).value();)
    bytes += chunk;
  source.reset();
  port_sim::SimDisk& disk = world.machine("spare").disk();
  ASSERT_TRUE(disk.write_file("/backup", bytes, 0600));
  StoreOptions options;
  options.directory = "/restored";
  EXPECT_TRUE(restore_store(options, disk, "/backup"));

  const Result<raft::NodeId> added = group.add(false);
  ASSERT_TRUE(added) << added.error().message;
  ASSERT_TRUE(group.settle_all());
  EXPECT_GT(group.net().snapshots(), 0u);
  EXPECT_EQ(value(*added, name), "1");
}

TEST_F(GroupTest, TheRosterKnowsWhoWasRemoved) {
  Roster roster = Roster::founded(7, {1, "a", {}, {}});
  roster.granted({1, 1, MemberVerb::kPut, {2, "b", {}, {}}});
  EXPECT_FALSE(roster.was_removed(2));
  roster.granted({1, 2, MemberVerb::kRemove, {2, {}, {}, {}}});
  const std::optional<Roster> later = Roster::decode(roster.encode());
  ASSERT_TRUE(later);
  EXPECT_TRUE(later->was_removed(2));
  EXPECT_FALSE(later->was_removed(1));
  EXPECT_FALSE(later->was_removed(3)) << "perhaps it is newer than what is known here";
}

TEST_F(GroupTest, WhoTheQuorumHangsOnStays) {
  grow(3);
  const raft::NodeId lead = group.leader()->id;
  const raft::NodeId gone = lead == 1 ? 2 : 1;
  const raft::NodeId needed = 6 - lead - gone;
  group.cut_power(group.peer(gone));
  world.run_for(seconds(5));
  for (const raft::NodeId asked : {lead, needed}) {
    sim::StoreGroup::Change removed;
    removed.handle += group.store(asked).membership().remove(needed, removed.callback());
    ASSERT_TRUE(world.run_until([&] { return removed.done; }, seconds(20)));
    ASSERT_FALSE(removed.outcome);
    EXPECT_EQ(removed.outcome.error().code, Code::kConflict);
    EXPECT_NE(put(lead, asked == lead ? "a" : "b", "1"), 0u);
  }
  sim::StoreGroup::Change moved;
  moved.handle += group.store(lead).membership().transfer(gone, moved.callback());
  EXPECT_NE(put(lead, "c", "1"), 0u) << "writes do not wait for it";
  EXPECT_TRUE(moved.done && !moved.outcome);
  sim::StoreGroup::Change removed;
  removed.handle += group.store(lead).membership().remove(gone, removed.callback());
  ASSERT_TRUE(world.run_until([&] { return removed.done; }, seconds(20)));
  EXPECT_TRUE(removed.outcome) << removed.outcome.error().message;
}

TEST_F(GroupTest, ASilentLearnerGetsNoVote) {
  grow(1, 1);
  group.cut_power(group.peer(2));
  world.run_for(seconds(5));
  sim::StoreGroup::Change promoted;
  promoted.handle += group.store(1).membership().promote(2, promoted.callback());
  ASSERT_TRUE(world.run_until([&] { return promoted.done; }, seconds(20)));
  ASSERT_FALSE(promoted.outcome);
  EXPECT_EQ(promoted.outcome.error().code, Code::kConflict);
  EXPECT_NE(put(1, "a", "1"), 0u);
}

TEST_F(GroupTest, TheLastVoterStays) {
  grow(1);
  sim::StoreGroup::Change removed;
  removed.handle += group.store(1).membership().remove(1, removed.callback());
  world.run_until([&] { return removed.done; }, seconds(20));
  ASSERT_TRUE(removed.done);
  EXPECT_EQ(removed.outcome.error().code, Code::kConflict);
}

// Others know who has won before the winner has committed anything: what they send it is kept.
TEST_F(GroupTest, AProposalToALeaderThatIsNotReadyIsKept) {
  grow(3);
  group.cut_power(*group.leader());
  raft::NodeId early = raft::kNobody;
  const auto someone_knows = [&] {
    for (const auto& peer : group.peers()) {
      if (!peer->up()) continue;
      const Standing now = peer->store->membership().standing();
      if (now.leader == raft::kNobody || now.leader == now.self || !group.peer(now.leader).up())
        continue;
      if (!group.store(now.leader).membership().standing().leading) early = now.self;
    }
    return early != raft::kNobody;
  };
  ASSERT_TRUE(world.run_until(someone_knows, seconds(20)));
  const Mono begin = world.now();
  EXPECT_NE(put(early, "a", "1"), 0u);
  EXPECT_LT((world.now() - begin).ns, milliseconds(500).ns);
}

struct Ears {
  void on_standing() {}
  void on_node_alive(std::string_view node) { heard.append(node); }
  std::string heard;
  Callback<std::string_view> callback() { return {this, &Ears::on_node_alive}; }
  Handle handle;
};

TEST_F(GroupTest, ASignOfLifeReachesTheLeaderAndNoLog) {
  grow(3);
  Ears ears[4];
  for (raft::NodeId id = 1; id <= 3; ++id)
    ears[id].handle += group.store(id).membership().subscribe_to_heartbeats(ears[id].callback());
  const raft::NodeId leader = group.leader()->id;
  const uint64_t version = group.store(leader).version();
  for (raft::NodeId id = 1; id <= 3; ++id) {
    EXPECT_TRUE(group.store(id).vouch("n"));
    world.run_for(seconds(1));
    EXPECT_EQ(ears[leader].heard.size(), id);
  }
  EXPECT_EQ(ears[1].heard.size() + ears[2].heard.size() + ears[3].heard.size(), 3u);
  EXPECT_EQ(group.store(leader).version(), version);
  for (raft::NodeId id = 1; id <= 3; ++id)
    ears[id].handle.cancel();
}

}  // namespace
}  // namespace coracle::store
