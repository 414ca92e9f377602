// SPDX-License-Identifier: GPL-2.0-or-later
// What a node does with the directories of deleted volumes, and of those that are elsewhere.
#include <gtest/gtest.h>

#include "storage/api/data_history.h"
#include "tests/unit/node/agent_fixture.h"
#include "tests/unit/storage/mount_tables.h"

namespace coracle::node {
namespace {

class KeptDataTest : public AgentTest {
 protected:
  KeptDataTest() {
    write_mount_table(disk_, "self");
    EXPECT_TRUE(disk_.make_directories(path_) && disk_.write_file(path_ + "/file", "years", 0600));
  }
  // `more` continues the annotations.
  void put_volume(const std::string& host, const std::string& more = {}, bool is_released = false) {
    cluster_.put(api::kPersistentVolume,
                 join({"metadata: {name: pvc-1, finalizers: [coracle.io/local-path], ",
                       is_released ? "deletionTimestamp: '2026-01-01T00:00:00Z', " : "",
                       "annotations: {pv.kubernetes.io/provisioned-by: coracle.io/local-path, ",
                       "coracle.io/directory-created: 'true'", more, "}}\n",
                       "spec: {local: {path: ", path_, "}, persistentVolumeReclaimPolicy: Delete, ",
                       "claimRef: {namespace: default, name: data, uid: c1}, nodeAffinity: ",
                       "{required: {nodeSelectorTerms: [{matchExpressions: [{key: ",
                       "kubernetes.io/hostname, operator: In, values: [", host, "]}]}]}}}\n",
                       "status: {phase: ", is_released ? "Released" : "Bound", "}\n"}));
    run(seconds(3));
  }
  void release(const std::string& host = "gw-1") { put_volume(host, {}, true); }
  void remove_volume() {
    cluster_.remove(api::kPersistentVolume, "", "pvc-1", 0);
    run(seconds(3));
  }
  void restart() {
    stop_agent();
    start();
    run(seconds(3));
  }
  void pass_hours(int64_t hours) { world_.run_for(minutes(60 * hours)); }
  bool is_in_place() { return disk_.stat(path_ + "/file").has_value(); }
  std::string kept_path() {
    const Result<std::vector<std::string>> names = disk_.list("/data/storage/.coracle");
    return names && !names->empty() ? "/data/storage/.coracle/" + names->front() : "";
  }
  bool is_kept() { return !is_in_place() && disk_.stat(kept_path() + "/file"); }
  std::string annotation(std::string_view key) {
    const api::ObjectRef volume = cluster_.state().get(api::kPersistentVolume, "", "pvc-1");
    return std::string(volume->parse(tree_)["metadata"]["annotations"][key].string());
  }
  // Of transfers with these IDs, all away from one node.
  static std::string history(std::string_view ids, std::string_view from = "gw-1") {
    std::string text;
    for (const std::string_view id : split(ids, ','))
      text = api::extend_history(text, id, from);
    return ", coracle.io/data-history: '" + text + "'";
  }

  port::Disk& disk_ = machine_.disk();
  const std::string path_ = "/data/storage/pvc-1";
};

TEST_F(KeptDataTest, AnExistingDirectoryGetsItsOwnerBesideIt) {
  ASSERT_TRUE(disk_.make_directories("/data/claims") &&
              disk_.write_file("/data/claims/pvc-1", "", 0600));
  start();
  put_volume("gw-1");
  EXPECT_EQ(*disk_.read_file("/data/claims/pvc-1"),
            R"({"namespace":"default","claim":"data","volume":"pvc-1","reclaimPolicy":"Delete"})"
            "\n");
  EXPECT_EQ(disk_.list(path_)->size(), 1u);
}

TEST_F(KeptDataTest, ReleasedDataLastADayOfRunningWhateverTheClockSays) {
  start();
  release();
  ASSERT_TRUE(is_kept());
  machine_.clock().set_wall(machine_.clock().wall() + kKeptFor * 400);
  for (int boots = 0; boots < 3; ++boots) {
    pass_hours(7);
    restart();
  }
  pass_hours(2);
  EXPECT_TRUE(is_kept());
  pass_hours(5);
  EXPECT_EQ(kept_path(), "");
  EXPECT_EQ(*disk_.list("/data/kept"), std::vector<std::string>{"clock"});
}

TEST_F(KeptDataTest, NothingMountedIsMovedOrDeleted) {
  start();
  for (const char* mount : {"/data/storage/pvc-1", "/data/storage/pvc-1/usb"}) {
    write_mount_table(disk_, "self", join({"2 1 8:17 / ", mount, " rw shared:2 - ext4 b rw\n"}));
    release();
    EXPECT_TRUE(is_in_place()) << mount;
  }
  ASSERT_TRUE(disk_.remove("/proc/self/mountinfo"));
  release();
  EXPECT_TRUE(is_in_place()) << "the table is unreadable";
  write_mount_table(disk_, "self");
  write_mount_table(disk_, "77", "2 1 8:1 /data/storage/pvc-1/sub /d rw - ext4 a rw\n");
  release();
  EXPECT_TRUE(is_in_place()) << "a container has it";
  write_mount_table(disk_, "77", "2 1 8:1 /data/storage/pvc-12 /d rw - ext4 a rw\n");
  run(seconds(60));
  ASSERT_TRUE(is_kept());
  write_mount_table(disk_, "77", join({"2 1 8:1 ", kept_path(), " /d rw - ext4 a rw\n"}));
  pass_hours(26);
  EXPECT_TRUE(is_kept());
}

TEST_F(KeptDataTest, KeptDataGiveWayOnlyToAWriteThatThenFits) {
  ASSERT_TRUE(disk_.write_file(path_ + "/large", std::string(1 << 20, 'x'), 0600));
  start();
  release();
  const uint64_t available = disk_.space("/data")->available;
  SpaceGuard guard(disk_, "/data", {0, 0, image_options(disk_, options()).spare});
  EXPECT_FALSE(guard.require(available + (2 << 20)));
  EXPECT_TRUE(is_kept());
  EXPECT_TRUE(guard.require(available + (1 << 19)));
  EXPECT_EQ(kept_path(), "");
}

TEST_F(KeptDataTest, ARestoredVolumeGetsItsReleasedDataBack) {
  start();
  release();
  ASSERT_TRUE(is_kept());
  remove_volume();
  put_volume("gw-1");
  EXPECT_TRUE(is_in_place());
}

TEST_F(KeptDataTest, ACopyThatIsNewerThanTheStateIsOffered) {
  start();
  put_volume("gw-1", history("0a,0b"));
  put_volume("gw-2", history("0a"));
  EXPECT_EQ(annotation(api::kNewerCopy), "gw-1");
  pass_hours(30);
  EXPECT_TRUE(is_in_place());
}

TEST_F(KeptDataTest, OnlyANodeWithoutTheDirectoryYieldsToANewerCopy) {
  start();
  put_volume("gw-1", ", coracle.io/newer-copy: gw-2");
  EXPECT_EQ(annotation(api::kDirectoryMissing), "");
  ASSERT_TRUE(disk_.remove_tree(path_));
  put_volume("gw-1", ", coracle.io/newer-copy: gw-2");
  EXPECT_EQ(annotation(api::kDirectoryMissing), "true");
}

TEST_F(KeptDataTest, OnlyACopyThatIsProvenOldIsSetAside) {
  start();
  put_volume("gw-1", history("0a,0b"));
  for (const char* unrelated : {"0a,0b", "0a,0c"}) {
    put_volume("gw-2", history(unrelated));
    EXPECT_TRUE(is_in_place()) << unrelated;
    EXPECT_EQ(annotation(api::kNewerCopy), "");
  }
  put_volume("gw-2", history("0a,0b,0c"));
  EXPECT_TRUE(is_kept());
}

TEST_F(KeptDataTest, ACopyIsNotOldBecauseOtherDataOfItsVolumeHaveMoved) {
  start();
  put_volume("gw-1");
  put_volume("gw-3", history("0a", "gw-2"));
  EXPECT_TRUE(is_in_place());
}

TEST_F(KeptDataTest, DataWhoseRecordIsDamagedStillExpire) {
  start();
  release();
  ASSERT_TRUE(disk_.write_file("/data/kept/" + disk_.list("/data/kept")->front(), "{", 0600));
  restart();
  pass_hours(23);
  EXPECT_TRUE(is_kept());
  pass_hours(2);
  EXPECT_EQ(kept_path(), "");
}

TEST_F(KeptDataTest, ADirectoryThatTheStateDoesNotKnowStays) {
  start();
  put_volume("gw-1");
  remove_volume();
  restart();
  pass_hours(30);
  EXPECT_TRUE(is_in_place());
}

TEST_F(KeptDataTest, ACopyOfUnknownAgeGoesWithItsClaim) {
  ASSERT_TRUE(disk_.make_directories(path_ + ".old-01/a"));
  put_volume("gw-2");
  start();
  run(seconds(3));
  EXPECT_TRUE(is_in_place() && disk_.stat(path_ + ".old-01"));
  release("gw-2");
  EXPECT_EQ(*disk_.list("/data/storage"), std::vector<std::string>{".coracle"});
}

TEST_F(KeptDataTest, TheSourceOfAMoveThatWasOffUntilTheClaimWasDeletedCleansUp) {
  start();
  put_volume("gw-1", R"(, coracle.io/transfer: '{"id":"0a","kind":"Move","from":"gw-1",)"
                     R"("to":"gw-2","phase":"Stopping"}')");
  stop_agent();
  remove_volume();
  restart();
  EXPECT_TRUE(is_kept());
}

TEST(DataHistory, StaysComparableWhenItsOldestIdsDrop) {
  std::string history;
  for (int id = 10; id < 40; ++id) {
    const std::string longer = api::extend_history(history, std::to_string(id), "a");
    EXPECT_EQ(api::age_of_copy(longer, "b", history), api::CopyAge::kNewer);
    EXPECT_EQ(api::age_of_copy(history, "a", longer), api::CopyAge::kOlder);
    history = longer;
  }
  EXPECT_EQ(split(history, ',').size(), 16u);
}

}  // namespace
}  // namespace coracle::node
