// SPDX-License-Identifier: GPL-2.0-or-later
// What the simulation leaves out: lost files, failed disks, a restored store, and the files'
// formats.
#include <gtest/gtest.h>

#include "port/sim/world.h"
#include "storage/node/replication/replica_files.h"

namespace coracle::node {
namespace {

class ReplicaPlanTest : public ::testing::Test {
 protected:
  using enum ReplicaStep;
  using Steps = std::vector<ReplicaStep>;

  ReplicaPlanTest() {
    record.is_formatted = true;
    record.replicas = {{{"a", 5, true, "s"}, {"b", 5, true, "t"}}};
    state.node = "a";
    state.files = {true, false, false, true};
  }
  void connect() {
    state.attachment = {5, 0, "s", "", connection_key(record)};
    state.drbd = {true,  DrbdConnection::kConnected, false,
                  false, DrbdDisk::kUpToDate,        DrbdDisk::kUpToDate};
    state.is_fenced = true;
  }
  ReplicaPlan plan() const { return plan_replica(&record, state); }

  api::ReplicationRecord record;
  ReplicaState state;
};

TEST_F(ReplicaPlanTest, ALostFileIsMadeAgainOnlyIfThePeerIsCurrent) {
  state.files = {};
  state.is_confirmed = true;
  EXPECT_EQ(plan().steps, Steps{kPropose});
  EXPECT_FALSE(plan().proposal.is_current_on("a"));
  record.on("b")->is_current = false;
  EXPECT_EQ(plan().steps, Steps{});
  EXPECT_TRUE(plan().problem.starts_with("its file is gone"));
}

TEST_F(ReplicaPlanTest, ARestoredStoreOverwritesNoWritesThatItDoesNotKnow) {
  record.on("a")->is_current = false;
  EXPECT_EQ(plan().steps, Steps{kAttach});
  state.files.is_ahead = true;
  EXPECT_EQ(plan().steps, Steps{});
  EXPECT_FALSE(plan().problem.empty());
  connect();
  EXPECT_EQ(plan().steps, Steps{kDetach});
}

TEST_F(ReplicaPlanTest, AMissingVolumeRemovesNothingAndStopsNoUser) {
  state.files.has_former = true;
  EXPECT_EQ(plan_replica(nullptr, state).steps, Steps{});
  connect();
  state.drbd.is_primary = state.is_used = true;
  EXPECT_EQ(plan_replica(nullptr, state).steps, Steps{});
}

TEST_F(ReplicaPlanTest, EitherNodeRecordsAFailedDisk) {
  connect();
  EXPECT_EQ(plan().steps, Steps{});
  state.drbd.peer_disk = DrbdDisk::kFailed;
  EXPECT_FALSE(plan().proposal.is_current_on("b"));
  std::swap(state.drbd.disk, state.drbd.peer_disk);
  EXPECT_FALSE(plan().proposal.is_current_on("a"));
}

TEST(DrbdStatusTest, ReadsTheLinesOfOneMinor) {
  constexpr std::string_view kText =
      "version: 8.4.11 (api:1/proto:86-101)\n"
      " 0: cs:Unconfigured\n"
      " 1: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----\n"
      "    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0\n\n"
      "12: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----\n"
      "    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:8\n";
  EXPECT_EQ(parse_drbd_status(kText, 0).disk, DrbdDisk::kFailed);
  EXPECT_FALSE(parse_drbd_status(kText, 2).exists);
  const DrbdStatus alone = parse_drbd_status(kText, 1);
  EXPECT_TRUE(alone.is_primary && alone.is_suspended && !alone.has_peer());
  const DrbdStatus target = parse_drbd_status(kText, 12);
  EXPECT_TRUE(!target.is_primary && target.is_peer_primary && !target.is_suspended);
  EXPECT_EQ(target.connection, DrbdConnection::kSyncing);
  EXPECT_EQ(target.out_of_sync_bytes, 8192U);
}

TEST(ReplicaFilesTest, OnlyOlderReplicasWithoutOwnWritesAreRemoved) {
  port_sim::World world(1);
  port::Disk& disk = world.machine().disk();
  const ReplicaPaths paths("/data", "/run", "v");
  ASSERT_TRUE(disk.make_directories(paths.data));
  for (const char* name : {"/1.img", "/2.img", "/2.ahead", "/3.img", "/9.img", "/copy.img"})
    ASSERT_TRUE(disk.write_file(paths.data + name, "x", 0600));
  ASSERT_TRUE(remove_former_replicas(disk, paths, 3, 5));
  EXPECT_EQ(disk.list(paths.data).value(),
            (std::vector<std::string>{"2.ahead", "2.img", "3.img", "9.img", "copy.img"}));
}

TEST(ReplicaFilesTest, TheMetadataAreFoundAfterAnInterruptedGrowth) {
  port_sim::World world(1);
  const auto image = world.machine().disk().open("/image", port::OpenMode::kCreate, 0600).value();
  ASSERT_TRUE(image->truncate((3 << 20) + 512));
  EXPECT_FALSE(find_image_end(*image));
  for (const uint64_t end : {1U << 20, 3U << 20}) {
    ASSERT_TRUE(image->write_at(end - 4096 + 60, "\x83\x74\x02\x6c"));
    EXPECT_EQ(find_image_end(*image).value(), end);
  }
}

}  // namespace
}  // namespace coracle::node
