// SPDX-License-Identifier: GPL-2.0-or-later
// Recovery from the last member: by a reset of its store, and by its backup.
#include "store/backup/reset.h"

#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "base/log.h"
#include "store/backup/backup.h"
#include "store/backup/fence.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

// Three members that lose power right after a write was acknowledged. The survivor is a follower
// that has the write in its log and has not heard that it is committed.
class Outage {
 public:
  explicit Outage(int writes) : writes_(writes) {
    set_log_sink([](Level, std::string_view) {});
    group.sealed = true;
    EXPECT_TRUE(group.grow(3));
    EXPECT_TRUE(group.settle_all());
    world.run_for(seconds(2));
    const raft::NodeId leader = group.leader()->id;
    survivor = &group.peer(leader % 3 + 1);
    group.kill(group.peer(survivor->id % 3 + 1));  // so every write needs the survivor
    for (int i = 0; i < writes; ++i) {
      const std::string name = "k" + std::to_string(i);
      Outcome outcome;
      outcome.handle += group.store(leader).propose(
          {Operation::kPut, &api::kConfigMap, "d", name, config_map("d", name, "v"), 0},
          outcome.callback());
      world.run_until([&] { return outcome.count > 0; }, seconds(30));
      EXPECT_TRUE(outcome.ok());
      last_version = outcome.change ? outcome.change->version : 0;
    }
    cluster = survivor->store->membership().cluster();
    for (const auto& peer : group.peers())
      group.cut_power(*peer);
  }

  port_sim::SimDisk& disk() const { return survivor->machine->disk(); }
  Result<RecoveryReport> reset() const {
    return reset_store(survivor->options, survivor->vault, disk());
  }
  int writes_in(const Store& store) const {
    int found = 0;
    for (int i = 0; i < writes_; ++i)
      found += store.get(api::kConfigMap, "d", "k" + std::to_string(i)) ? 1 : 0;
    return found;
  }
  std::string backup(std::string_view attachment) const {
    auto source = with_attachment(survivor->store->backup().value(), attachment, survivor->vault);
    std::string bytes;
    for (std::string chunk; source->next(chunk).value();)
      bytes += chunk;
    return bytes;
  }

  port_sim::World world{7};
  sim::StoreGroup group{world, 7};
  sim::StoreGroup::Peer* survivor = nullptr;
  uint64_t last_version = 0;
  uint64_t cluster = 0;

 private:
  int writes_;
};

TEST(Reset, KeepsEveryAcknowledgedWrite) {
  Outage outage(600);  // more than the memtable holds
  const Result<RecoveryReport> report = outage.reset();
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_EQ(report->objects, 600u);
  EXPECT_EQ(report->last_version, outage.last_version);
  EXPECT_GT(report->unconfirmed_entries, 0u);
  EXPECT_EQ(report->former_members.size(), 2u);
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  Store& store = *outage.survivor->store;
  EXPECT_EQ(outage.writes_in(store), 600);
  EXPECT_GE(store.version(), outage.last_version + kVersionJump);
  EXPECT_TRUE(store.membership().standing().leading);
  EXPECT_EQ(store.membership().members().size(), 1u);
  EXPECT_TRUE(supersedes(store.membership().cluster(), outage.cluster));
  EXPECT_FALSE(supersedes(outage.cluster, store.membership().cluster()));
}

TEST(Reset, LeavesTheOldMemberOrTheNewClusterAfterAPowerCutAtAnyStep) {
  int old_members = 0;
  int new_clusters = 0;
  for (uint64_t step = 1;; ++step) {
    SCOPED_TRACE(step);
    Outage outage(3);
    port_sim::SimDisk& disk = outage.disk();
    disk.faults().power_off_at = disk.platter().operations() + step;
    if (outage.reset()) break;
    disk.power_on();
    const Result<> opened = outage.group.open(*outage.survivor);
    ASSERT_TRUE(opened) << opened.error().message;
    if (outage.survivor->store->membership().cluster() == outage.cluster) {
      old_members++;
      EXPECT_LT(outage.survivor->store->version(), outage.last_version) << "without a quorum";
      outage.group.kill(*outage.survivor);
      ASSERT_TRUE(outage.reset());
      ASSERT_TRUE(outage.group.open(*outage.survivor));
    } else {
      new_clusters++;
    }
    EXPECT_EQ(outage.writes_in(*outage.survivor->store), 3);
    EXPECT_TRUE(outage.survivor->store->membership().standing().leading);
  }
  EXPECT_GT(old_members, 0);
  EXPECT_GT(new_clusters, 5);
}

TEST(Reset, IsCompletedButNotRepeatedAfterAPowerCut) {
  Outage uninterrupted(3);
  const uint64_t first_version = uninterrupted.reset()->first_version;
  for (uint64_t step = 1;; ++step) {
    SCOPED_TRACE(step);
    Outage outage(3);
    port_sim::SimDisk& disk = outage.disk();
    disk.faults().power_off_at = disk.platter().operations() + step;
    if (outage.reset()) break;
    disk.power_on();
    if (!reset_was_interrupted(outage.survivor->options.directory, disk)) continue;
    const Result<RecoveryReport> second = outage.reset();
    ASSERT_TRUE(second) << second.error().message;
    EXPECT_EQ(second->first_version, first_version);
  }
}

TEST(Reset, LiftsAFenceAndGoesAboveTheClusterThatSetIt) {
  Outage outage(1);
  const uint64_t later = recovered_cluster_id(100 * kVersionJump, 5);
  ASSERT_TRUE(fence(outage.survivor->options.directory, later, outage.disk()));
  EXPECT_EQ(outage.group.open(*outage.survivor).error().code, Code::kConflict);
  ASSERT_TRUE(outage.reset());
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  EXPECT_TRUE(supersedes(outage.survivor->store->membership().cluster(), later));
}

TEST(Reset, KeepsTheStateOnceADamagedLogIsMovedAway) {
  Outage outage(600);
  const std::string log = outage.survivor->options.directory + "/log";
  ASSERT_TRUE(outage.disk().remove(log + "/3"));
  const Result<> opened = outage.group.open(*outage.survivor);
  ASSERT_FALSE(opened);
  EXPECT_NE(opened.error().message.find(log + "/3 is missing"), std::string::npos);
  EXPECT_FALSE(outage.reset());
  ASSERT_TRUE(outage.disk().rename(log, "/damaged-log"));
  const Result<RecoveryReport> report = outage.reset();
  ASSERT_TRUE(report) << report.error().message;
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  EXPECT_GT(outage.writes_in(*outage.survivor->store), 0);
}

TEST(Reset, FindsTheStateWhoseNameIsDamaged) {
  Outage outage(3);  // this member got its state by a snapshot, in the second file
  const std::string pointer = outage.survivor->options.directory + "/current";
  ASSERT_TRUE(outage.group.open(*outage.survivor));  // removes the first file
  outage.group.kill(*outage.survivor);
  for (const bool missing : {true, false}) {
    ASSERT_TRUE(missing ? outage.disk().remove(pointer)
                        : outage.disk().write_file(pointer, "", 0600));
    ASSERT_TRUE(outage.group.open(*outage.survivor));
    outage.group.kill(*outage.survivor);
  }
  EXPECT_EQ(outage.reset().value().objects, 3u);
}

TEST(Reset, KeepsTheOnlyStateIfAnotherIsNamed) {
  Outage outage(3);
  const std::string directory = outage.survivor->options.directory;
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  outage.group.kill(*outage.survivor);
  ASSERT_TRUE(outage.disk().write_file(directory + "/current", "state.db", 0600));
  EXPECT_FALSE(outage.group.open(*outage.survivor));
  EXPECT_TRUE(outage.disk().stat(directory + "/state.2.db"));
}

TEST(Backup, OfAMemberWithoutQuorumHasItsWholeLog) {
  Outage outage(5);
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  ASSERT_LT(outage.writes_in(*outage.survivor->store), 5);
  const std::string bytes = outage.backup("the key of the CA");
  EXPECT_EQ(bytes.find("the key of the CA"), std::string::npos);
  ASSERT_TRUE(outage.disk().write_file("/backup", bytes, 0600));
  outage.group.kill(*outage.survivor);

  BackupFile backup = BackupFile::open(outage.disk(), "/backup").value();
  EXPECT_EQ(backup.attachment(outage.survivor->vault).value(), "the key of the CA");
  EXPECT_FALSE(backup.attachment(Vault()));
  StoreOptions& options = outage.survivor->options;
  options.directory = "/restored";
  const auto report = backup.restore(options, outage.survivor->vault, outage.disk(), {});
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_EQ(report->former_members.size(), 3u);
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  EXPECT_EQ(outage.writes_in(*outage.survivor->store), 5);
}

TEST(Backup, RestoredTwiceNeverRepeatsVersions) {
  Outage outage(1);
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  ASSERT_TRUE(outage.disk().write_file("/backup", outage.backup("a"), 0600));
  outage.group.kill(*outage.survivor);
  const auto first_version = [&](const std::string& directory, const RecoveryOptions& recovery) {
    StoreOptions options = outage.survivor->options;
    options.directory = directory;
    BackupFile backup = BackupFile::open(outage.disk(), "/backup").value();
    return backup.restore(options, outage.survivor->vault, outage.disk(), recovery)->first_version;
  };
  const Wall now = unix_time(1'900'000'000);
  const uint64_t first = first_version("/first", {.now = now});
  EXPECT_GT(first_version("/a-minute-later", {.now = now + minutes(1)}), first + 1'000'000);
  EXPECT_GT(first_version("/no-clock", {.earlier_first_version = first}), first + 1'000'000);
}

TEST(Backup, WithAnyByteChangedOrCutOffFailsVerification) {
  Outage outage(3);
  ASSERT_TRUE(outage.group.open(*outage.survivor));
  const std::string bytes = outage.backup("keys");
  const auto verifies = [&](std::string_view contents) {
    EXPECT_TRUE(outage.disk().write_file("/backup", contents, 0600));
    Result<BackupFile> backup = BackupFile::open(outage.disk(), "/backup");
    return backup && backup->verify(&outage.survivor->vault);
  };
  ASSERT_TRUE(verifies(bytes));
  EXPECT_FALSE(verifies(bytes + "x"));
  for (size_t at = 0; at < bytes.size(); ++at) {
    std::string changed = bytes;
    changed[at] = static_cast<char>(changed[at] ^ 3);
    EXPECT_FALSE(verifies(changed)) << "changed at " << at;
    EXPECT_FALSE(verifies(bytes.substr(0, at))) << "cut at " << at;
  }
}

}  // namespace
}  // namespace coracle::store
