// SPDX-License-Identifier: GPL-2.0-or-later
// What a store of one voter does when it opens and when it stops.
#include "store/backup/reset.h"
#include "store/disk/damage.h"
#include "store/disk/rebuild.h"
#include "store/replicated_store.h"
#include "tests/sim/filler.h"
#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

struct LifecycleTest : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    bench.options = {"/store", 16 * 1024, 4};
    ASSERT_TRUE(bench.open());
  }
  void close() {
    ASSERT_TRUE(bench.store->close());
    bench.store.reset();
  }
  std::unique_ptr<Writer> database() { return Writer::open(kPath, disk.sqlite_vfs()).value(); }
  void on_change(const api::Change&) { ++changes; }
  void on_standing() { ++changes; }
  void on_damaged_row(const std::string& key) { damaged += key; }

  static constexpr const char* kPath = "/store/state.db";
  Bench bench;
  port_sim::SimDisk& disk = bench.machine.disk();
  size_t changes = 0;
  std::string damaged;
};

TEST_F(LifecycleTest, ClosingCompletesEveryAcceptedWriteAndLeavesItInTheDatabase) {
  const Handle feed = bench.store->subscribe({this, &LifecycleTest::on_change});
  const uint64_t before = bench.store->version();
  std::vector<std::unique_ptr<Outcome>> outcomes;
  outcomes.reserve(400);
  for (int i = 0; i < 400; ++i)
    outcomes.push_back(bench.propose_put(std::to_string(i), "v", 0));
  ASSERT_TRUE(bench.world.run_until([&] { return bench.store->version() > before; }, seconds(1)));
  ASSERT_TRUE(bench.store->close());
  EXPECT_TRUE(std::ranges::all_of(outcomes, &Outcome::ok));
  EXPECT_EQ(changes, outcomes.size());
  const Store::Figures figures = bench.store->figures();
  EXPECT_EQ(std::tuple(figures.applied, figures.durable_applied),
            std::tuple(before + 400, before + 400));
  EXPECT_TRUE(Reader::open(kPath, disk.sqlite_vfs()).value()->keys_witness()->size() > 0);
}

TEST_F(LifecycleTest, ClosingOnAFullDiskLeavesTheWritesInTheLog) {
  ASSERT_TRUE(disk.remove("/store/reserve"));
  disk.faults().capacity = disk.platter().bytes_used();
  for (const char* name : {"a", "b", "c"})
    bench.put(name, std::string(14'000, 'x') + sim::filler(100));
  disk.faults().capacity = 0;
  for (int i = 0; i < 20; ++i)
    bench.put(std::to_string(i), sim::filler(1000));
  const uint64_t count = bench.store->count(bench.prefix, "").value();
  EXPECT_EQ(error_code(bench.store->close()), Code::kUnavailable);
  disk.faults().capacity = UINT64_MAX;
  ASSERT_TRUE(bench.open());
  EXPECT_EQ(bench.store->count(bench.prefix, "").value(), count);
}

TEST_F(LifecycleTest, AStoreThatIsDestroyedFinishesItsJobsAndCallsNobody) {
  const auto backup = bench.store->backup().value();
  const auto outcome = bench.propose_put("a", "1", 0);
  ASSERT_TRUE(bench.world.run_until([&] { return bench.log_queue->waiting() > 0; }, seconds(1)));
  bench.store.reset();
  EXPECT_EQ(outcome->count + bench.log_queue->waiting(), 0u);
  Result<bool> more = true;
  for (std::string chunk; more && *more;)
    more = backup->next(chunk);
  EXPECT_EQ(error_code(more), Code::kExpired);
}

TEST_F(LifecycleTest, AStartWithAFailingDiskFailsOrLeavesAWorkingStore) {
  bench.put("a", "1");
  for (uint64_t step = 1;; ++step) {
    bench.store.reset();
    const uint64_t fault = disk.faults().io_error_at = disk.platter().operations() + step;
    const bool is_open = bench.open().has_value();
    disk.faults() = {};
    EXPECT_TRUE(!is_open || bench.store->leading_term() != 0) << step;
    if (disk.platter().operations() < fault) break;
  }
  EXPECT_EQ(bench.listing(), "a=1");
}

TEST_F(LifecycleTest, WhatAStartHasReplayedReachesTheDatabaseWithoutFurtherWrites) {
  const uint64_t version = bench.put("a", "1");
  bench.cut_power();
  ASSERT_TRUE(bench.open());
  EXPECT_TRUE(disk.stat("/store/reserve"));
  bench.world.run_for(minutes(11));
  EXPECT_GT(bench.store->figures().durable_applied, version);
}

TEST_F(LifecycleTest, AStateWithoutItsMembersOrItsIdentityDoesNotOpen) {
  close();
  Applied applied = database()->applied().value().value();
  applied.roster = "rotten";
  const auto writer = database();
  ASSERT_TRUE(writer->begin() && writer->commit(applied));
  EXPECT_TRUE(bench.open().error().message.ends_with("the member list in the database is damaged"));
  run_sql(disk, kPath, "DELETE FROM meta WHERE k = 3");
  EXPECT_TRUE(bench.open().error().message.ends_with("has no identity"));
  run_sql(disk, kPath, "DELETE FROM meta WHERE k = 2");
  EXPECT_TRUE(bench.open().error().message.ends_with("the database was lost"));
}

TEST_F(LifecycleTest, AnUnusedSegmentThatIsCutShortIsDamage) {
  close();
  ASSERT_TRUE(disk.write_file("/store/log/2", "", 0600));
  EXPECT_EQ(error_code(bench.open()), Code::kCorrupt);
}

TEST_F(LifecycleTest, AResetWithoutTheLogNeverLetsTheOldMemberStartAgain) {
  bench.put("a", "1");
  close();
  ASSERT_TRUE(disk.remove_tree("/store/log") && disk.sync_file_system("/"));
  Vault vault;
  for (uint64_t step = 1; bench.store == nullptr; ++step) {
    ASSERT_LT(step, 200u);
    disk.faults().power_off_at = disk.platter().operations() + step;
    const bool is_reset = reset_store(bench.options, vault, disk).has_value();
    disk.power_off();
    disk.power_on();
    disk.faults() = {};
    ASSERT_TRUE(bench.open() || !is_reset);
  }
  EXPECT_GT(bench.store->version(), uint64_t{1} << 32);
  EXPECT_EQ(bench.listing(), "a=1");
}

TEST_F(LifecycleTest, TheIndexOfALargeStateIsCompletedAfterTheStart) {
  bench.options = {"/large", 512 * 1024, 4};
  ASSERT_TRUE(bench.open());
  for (int i = 0; i < 20; ++i) {
    const std::string name = std::to_string(i);
    Outcome outcome;
    outcome.handle =
        bench.store->propose({Operation::kPut, &api::kConfigMap, "d", name,
                              object_text(api::kConfigMap, name, StoredState::kOwned,
                                          R"(,"data":{"v":")" + std::string(140'000, 'x') + "\"}")},
                             outcome.callback());
    bench.settle(outcome);
  }
  close();
  ASSERT_TRUE(bench.open());
  EXPECT_FALSE(bench.store->is_indexed());
  bench.world.run_for(milliseconds(1));
  const Store::Figures figures = bench.store->figures();
  EXPECT_TRUE(bench.store->is_indexed() && figures.index_bytes > 0);
  EXPECT_EQ(figures.most_indexed, &api::kConfigMap);
}

TEST_F(LifecycleTest, HeartbeatsOfNodesCheckTheDatabaseEveryNineSeconds) {
  bench.put("a", "1");
  bench.put("b", "1");
  close();
  run_sql(disk, kPath, "UPDATE object SET crc = 0 WHERE id = 1");
  ASSERT_TRUE(bench.open());
  const Handle handle =
      bench.store->membership().subscribe_to_damaged_rows({this, &LifecycleTest::on_damaged_row});
  const auto reported_after = [this](Duration wait) {
    bench.world.run_for(wait);
    bench.store->vouch("n");
    bench.world.run_for(milliseconds(1));
    return bench.store->figures().damaged_rows;
  };
  EXPECT_EQ(reported_after(seconds(8)), 0u);
  EXPECT_GT(reported_after(seconds(2)), 0u);
  EXPECT_TRUE(damaged.starts_with(key_of_map("a")));
  EXPECT_EQ(bench.store->figures().unreadable_key, key_of_map("a"));
  ASSERT_NE(bench.put("a", "2"), 0u);
  run_sql(disk, kPath, "UPDATE object SET crc = 0");
  const uint64_t known = bench.store->figures().damaged_rows;
  EXPECT_EQ(reported_after(seconds(8)), known);
  EXPECT_GT(reported_after(seconds(2)), known);
}

TEST_F(LifecycleTest, TheOnlyVoterNeedsNoQuorumForAReadEvenAfterItsDiskHasFailed) {
  disk.faults().io_error_at = disk.platter().operations() + 1;
  EXPECT_EQ(bench.put("a", "1"), 0u);
  struct {
    void on_confirmed(const Result<>&) {}
  } caller;
  EXPECT_FALSE(bench.store->confirm({&caller, &decltype(caller)::on_confirmed}).is_pending());
}

TEST_F(LifecycleTest, AStartLeavesNothingToBeToldAndItsFirstKeyOnTheDisk) {
  bench.put("a", "1");
  bench.cut_power();
  Vault vault({"/keys", "secret"}, disk, bench.machine.random());
  const auto store = open_store(bench.options, vault, bench.machine.clock(), disk, *bench.log_queue,
                                *bench.database_queue)
                         .value();
  EXPECT_TRUE(vault.check_kept() && disk.stat("/keys"));
  EXPECT_EQ(store->delivered_version(), store->version());
  const Handle handle =
      store->membership().subscribe_to_standing({this, &LifecycleTest::on_standing});
  bench.world.run_for(seconds(1));
  EXPECT_EQ(changes, 0u);
}

TEST_F(LifecycleTest, AFailedFlushStopsTheStoreWithoutCountingAsDamage) {
  bench.put("a", "1");
  disk.faults().io_error_at = disk.platter().operations() + 1;
  bench.world.run_for(minutes(11));
  const Standing standing = bench.store->membership().standing();
  EXPECT_TRUE(standing.failed && !standing.damaged && !standing.leading);
  EXPECT_TRUE(check_no_repair_requested("/store", disk));
}

TEST_F(LifecycleTest, DamageThatAReadOrAFlushFindsLeadsToARebuildAtTheNextStart) {
  for (const std::string_view finder : {"a read", "a read before closing", "a flush"}) {
    SCOPED_TRACE(finder);
    const uint64_t version = bench.put("a", "1");
    close();
    ASSERT_TRUE(bench.open());
    if (finder == "a flush") bench.remove("a", version);
    run_sql(disk, current_state("/store", disk).value(), "DELETE FROM object");
    EXPECT_EQ(bench.value_of("a"), "");
    if (finder != "a read before closing") {
      bench.world.run_for(finder == "a read" ? seconds(1) : minutes(11));
      EXPECT_TRUE(bench.store->membership().standing().damaged);
    }
    EXPECT_FALSE(bench.store->close());
    EXPECT_FALSE(check_no_repair_requested("/store", disk));
    bench.store.reset();
    const auto writer =
        Writer::open(current_state("/store", disk).value(), disk.sqlite_vfs()).value();
    ASSERT_TRUE(writer->put({key_of_map("a"), config_map("d", "a", "1"), version, version}));
    ASSERT_TRUE(bench.open());
    EXPECT_TRUE(bench.store->figures().rebuilt);
    bench.remove("a", version);
  }
}

TEST_F(LifecycleTest, AFullDiskGivesUpItsReserveSoThatTheDatabaseOpens) {
  close();
  ASSERT_TRUE(disk.remove("/store/state.db-wal"));
  disk.faults().capacity = disk.platter().bytes_used();
  EXPECT_TRUE(bench.open());
}

TEST(ClusterId, DiffersWidelyForNeighbouringEntropy) {
  for (uint64_t entropy = 0; entropy < 64; ++entropy) {
    EXPECT_GT(std::popcount(cluster_id(entropy)), 15) << entropy;
    EXPECT_GT(std::popcount(cluster_id(entropy) ^ cluster_id(entropy + 1)), 15) << entropy;
  }
}

TEST_F(LifecycleTest, DamageThatHidesNoKeyYetIsRepairedAtAStart) {
  constexpr uint64_t kCountOfFreePages = 39;
  bench.put("a", "1");
  close();
  disk.flip_bits(kPath, kCountOfFreePages, 1);
  ASSERT_TRUE(disk.remove("/store/state.db-wal") && bench.open());
  EXPECT_TRUE(bench.store->figures().rebuilt);
  EXPECT_EQ(bench.listing(), "a=1");
}

TEST_F(LifecycleTest, LaterFlushesOfANewStoreDoNotSync) {
  uint64_t syncs = 0;
  for (const char* name : {"a", "b", "c"}) {
    bench.put(name, "1");
    syncs = disk.platter().syncs();
    bench.world.run_for(minutes(11));
  }
  EXPECT_EQ(disk.platter().syncs(), syncs);
}

}  // namespace
}  // namespace coracle::store
