// SPDX-License-Identifier: GPL-2.0-or-later
// What a restored server does to the cluster of its backup, and what it keeps of later events.
#include "backup/restore/restore.h"

#include <gtest/gtest.h>

#include "base/search.h"
#include "cluster/member_file.h"
#include "cluster/recovery/revocations.h"
#include "json/checksum.h"
#include "tests/unit/daemon/simulated_cluster.h"

namespace coracle::daemon {
namespace {

constexpr const char* kBackup = "/state.backup";
constexpr const char* kTokenSecret =
    "/api/v1/namespaces/kube-system/secrets/bootstrap-token-abcdef";

struct RestoreTest : ::testing::Test {
  static std::string file_of(SimulatedDevice& device, const std::string& path) {
    const Result<std::string> text = device.host().disk().read_file(path, size_t{1} << 24);
    return text ? *text : "";
  }
  void back_up() { ASSERT_TRUE(cluster[0].command({"backup", kBackup})); }
  // Restores the backup of the first device.
  std::string restore_on(SimulatedDevice& device, std::vector<std::string> revocations = {}) {
    port::Disk& disk = device.host().disk();
    EXPECT_TRUE(disk.write_file(kBackup, file_of(cluster[0], kBackup), 0600));
    EXPECT_TRUE(disk.write_file("/key", cluster[0].pki_file("secrets.key"), 0600));
    EXPECT_TRUE(disk.remove_tree(device.config.data_dir + "/store"));
    device.config.join.clear();
    device.config.secrets_key = "/key";
    store::Member self;
    self.name = device.config.node_name;
    const Result<std::string> report =
        cluster::restore_cluster(device.host(), device.config, self, kBackup, revocations);
    EXPECT_TRUE(disk.sync_file_system("/"));
    return report ? *report : "error: " + report.error().message;
  }
  void cut_off(SimulatedDevice& device, bool is_cut) {
    for (uint32_t other = 0; other < 3; ++other)
      cluster.world.net().cut(device.machine().number(), cluster[other].machine().number(), is_cut);
  }
  // The spare has started while it could not reach the three servers.
  SimulatedDevice& unplugged_spare() {
    cluster.form(3);
    back_up();
    SimulatedDevice& spare = cluster.add("server");
    cut_off(spare, true);
    restore_on(spare);
    spare.start();
    EXPECT_EQ(cluster.await_health(spare), "");
    return spare;
  }
  size_t running_servers() {
    return size_t{cluster[0].is_running()} + cluster[1].is_running() + cluster[2].is_running();
  }
  std::vector<std::string> backups(std::string_view series) {
    const auto names = cluster[0].host().disk().list(cluster[0].config.data_dir + "/backups");
    std::vector<std::string> found = names ? *names : std::vector<std::string>();
    std::erase_if(found, [series](const std::string& name) { return !name.starts_with(series); });
    return found;
  }
  std::string record(SimulatedDevice& server, std::string_view type, std::string_view subject) {
    const auto response = cluster.request(
        server, "GET",
        "/api/v1/namespaces/kube-system/configmaps/" + api::record_name(type, subject));
    return response.body ? *response.body : "";
  }

  SimulatedCluster cluster;
};

TEST_F(RestoreTest, TheDirectoryOfALaterReleaseIsRefusedBeforeAnyKeyIsInstalled) {
  cluster.form(1);
  back_up();
  SimulatedDevice& spare = cluster.add("server");
  port::Disk& disk = spare.host().disk();
  ASSERT_TRUE(disk.make_directories(spare.config.data_dir));
  ASSERT_TRUE(disk.write_file(spare.config.data_dir + "/format.json",
                              R"({"format":999,"release":"99.0.0"})", 0600));
  EXPECT_TRUE(contains(restore_on(spare), "install the newer release again"));
  EXPECT_FALSE(disk.stat(spare.config.data_dir + "/pki"));
}

TEST_F(RestoreTest, ASpareThatIsPluggedInStopsItselfAndNeverTheCluster) {
  SimulatedDevice& spare = unplugged_spare();
  cluster.world.run_for(minutes(5));
  cut_off(spare, false);
  cluster.world.run_for(minutes(1));
  EXPECT_EQ(running_servers(), 3u);
  EXPECT_FALSE(spare.is_running());
  EXPECT_TRUE(contains(spare.failure(), "--force")) << spare.failure();

  // Nor when a power cut leaves one server without a quorum.
  cluster[1].cut_power();
  cluster[2].cut_power();
  spare.cut_power();
  spare.start();
  cluster.world.run_for(minutes(2));
  EXPECT_TRUE(cluster[0].is_running());
  EXPECT_FALSE(spare.is_running());

  spare.config.force = true;
  spare.start();
  cluster.world.run_for(minutes(1));
  EXPECT_TRUE(contains(cluster[0].failure(), "former member"));
  EXPECT_EQ(cluster.await_health(spare), "");
}

TEST_F(RestoreTest, ARestoreOnABlankDeviceIsNoUpgrade) {
  SimulatedDevice& spare = unplugged_spare();
  const auto names = spare.host().disk().list(spare.config.data_dir + "/backups");
  for (const std::string& name : names ? *names : std::vector<std::string>())
    EXPECT_FALSE(contains(name, "_upgrade-")) << name;
}

TEST_F(RestoreTest, ServersThatBootOneAfterTheOtherAreNotFenced) {
  SimulatedDevice& spare = unplugged_spare();
  for (size_t each = 0; each < 3; ++each)
    cluster[each].cut_power();
  cut_off(spare, false);
  for (size_t each = 0; each < 3; ++each) {
    cluster[each].start();
    cluster.world.run_for(seconds(8));
  }
  cluster.world.run_for(minutes(1));
  EXPECT_EQ(running_servers(), 3u);
}

TEST_F(RestoreTest, AServerThatIsOnlyCutOffIsNotFenced) {
  SimulatedDevice& spare = unplugged_spare();
  cut_off(cluster[0], true);
  cluster.world.net().cut(cluster[0].machine().number(), spare.machine().number(), false);
  cluster.world.run_for(minutes(2));
  EXPECT_EQ(running_servers(), 3u);
}

TEST_F(RestoreTest, HalfOfTheBackupsServersMayHaveAQuorumWithALaterOne) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(2));
  back_up();
  SimulatedDevice& third = cluster.add("server");
  third.config.join = cluster[0].address();
  third.start();
  ASSERT_EQ(cluster.await_health(third), "");
  cluster.world.run_for(minutes(1));
  SimulatedDevice& spare = cluster.add("server");
  cut_off(spare, true);
  cut_off(cluster[1], true);
  cluster.world.net().cut(cluster[1].machine().number(), spare.machine().number(), false);
  restore_on(spare);
  spare.start();
  cluster.world.run_for(minutes(2));
  EXPECT_EQ(running_servers(), 3u);
  EXPECT_TRUE(cluster.write(cluster[0], "still-working"));
}

TEST_F(RestoreTest, AFormerServerIsFencedIfNoQuorumCanRemain) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  back_up();
  cluster[0].kill();
  cluster[2].cut_power();
  restore_on(cluster[0]);
  cluster[0].start();
  cluster.world.run_for(minutes(2));
  EXPECT_TRUE(contains(cluster[1].failure(), "former member"));
  EXPECT_EQ(cluster.await_health(cluster[0]), "");
}

// They dial its address, where they expect their former member.
TEST_F(RestoreTest, TwoServersWithAQuorumOutlastARestoreOnTheThird) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  back_up();
  cluster[0].kill();
  cut_off(cluster[0], true);
  restore_on(cluster[0]);
  cluster[0].start();
  cluster.world.run_for(seconds(30));
  ASSERT_TRUE(cluster[0].is_running());
  cut_off(cluster[0], false);
  cluster.world.run_for(minutes(2));
  EXPECT_FALSE(cluster[0].is_running());
  EXPECT_TRUE(cluster.write(cluster[1], "still-working"));
}

TEST_F(RestoreTest, ARestoredClusterWithOtherNodesGoesOnBesideAFormerQuorum) {
  SimulatedDevice& spare = unplugged_spare();
  SimulatedDevice& agent = cluster.add("agent");
  cut_off(agent, true);
  agent.config.join = spare.address();
  agent.start();
  ASSERT_EQ(cluster.await_health(agent), "");
  cluster.world.run_for(seconds(30));
  cut_off(spare, false);
  cluster.world.run_for(minutes(2));
  spare.cut_power();
  spare.start();
  cluster.world.run_for(minutes(2));
  EXPECT_EQ(running_servers(), 3u);
  EXPECT_EQ(cluster.await_health(spare), "");
}

TEST_F(RestoreTest, AServerDoesNotTakeItselfForTheFormerOne) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  back_up();
  cluster[0].kill();
  restore_on(cluster[0]);
  cluster[0].start();
  cluster.world.run_for(minutes(2));
  EXPECT_EQ(cluster.await_health(cluster[0]), "");
}

TEST_F(RestoreTest, ALaterRestoreWithForceReplacesAnEarlierOne) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  back_up();
  cluster[0].kill();
  restore_on(cluster[0]);
  cluster[0].start();
  ASSERT_EQ(cluster.await_health(cluster[0]), "");
  back_up();
  SimulatedDevice& second = cluster.add("server");
  second.config.force = true;
  restore_on(second);
  second.start();
  cluster.world.run_for(minutes(1));
  EXPECT_TRUE(contains(cluster[0].failure(), "former member")) << cluster[0].failure();
  EXPECT_EQ(cluster.await_health(second), "");
}

TEST_F(RestoreTest, RevocationsOfTheDeviceAndOfOtherListsAreKept) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  ASSERT_EQ(cluster.request(cluster[0], "GET", kTokenSecret).status, 200);
  back_up();
  ASSERT_TRUE(cluster[0].command({"credential", "revoke", "former", "force"}));
  cluster.world.run_for(seconds(5));
  const std::string path = cluster[0].config.data_dir + "/revocations.json";
  const std::string earlier = file_of(cluster[0], path);
  ASSERT_TRUE(cluster[0].command({"node", "revoke", "stolen", "force"}));
  ASSERT_EQ(cluster.request(cluster[0], "DELETE", kTokenSecret).status, 200);
  cluster.world.run_for(seconds(5));
  EXPECT_EQ(backups("gw0_revocation-").size(), 1u);
  EXPECT_EQ(backups("gw0_revocation-000002").size(), 1u);
  const std::string later = file_of(cluster[0], path);
  cluster::Revocations foreign = *cluster::parse_revocations(later);
  foreign.cluster = "another";
  foreign.nodes.front().name = "innocent";
  cluster[0].cut_power();

  SimulatedDevice& spare = cluster.add("server");
  EXPECT_TRUE(contains(restore_on(spare), "valid again"));
  EXPECT_TRUE(contains(restore_on(spare, {later.substr(1)}), "error"));
  EXPECT_TRUE(contains(restore_on(spare, {later, foreign.text(), earlier}), "revocations of 3 "));
  EXPECT_TRUE(contains(restore_on(cluster[0]), "revocations of 3 "));
  for (SimulatedDevice* server : {&spare, &cluster[0]}) {
    server->start();
    ASSERT_EQ(cluster.await_health(*server), "");
    EXPECT_TRUE(contains(record(*server, "user", "former"), R"(unlistedRevoked\":true)"));
    EXPECT_TRUE(contains(record(*server, "node", "stolen"), R"(revocations\":1)"));
    EXPECT_EQ(record(*server, "node", "innocent"), "");
    EXPECT_EQ(cluster.request(*server, "GET", kTokenSecret).status, 404);
    server->cut_power();
  }
}

TEST_F(RestoreTest, AnOlderListDeletesNoLaterToken) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  cluster.world.run_for(minutes(2));
  cluster::Revocations old = *cluster::parse_revocations(
      file_of(cluster[0], cluster[0].config.data_dir + "/revocations.json"));
  old.version = 1;
  old.join_tokens.clear();
  back_up();
  EXPECT_TRUE(contains(restore_on(cluster.add("server"), {old.text()}), "no revocation is known"));
}

TEST_F(RestoreTest, OnlyTheFirstStartAfterAnotherBuildTakesABackup) {
  cluster.add("server").config.backup_interval = "1m";
  cluster[0].config.backup_retention = 1;
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  port::Disk& disk = cluster[0].host().disk();
  const std::string& data_dir = cluster[0].config.data_dir;
  const auto restart = [&] {
    cluster[0].kill();
    cluster[0].start();
    EXPECT_EQ(cluster.await_health(cluster[0]), "");
    return backups("gw0_upgrade-").size();
  };
  const auto remove_build_from = [&](const char* file) {
    json::Tree tree;
    const json::Node record = *json::parse_checked(tree, file_of(cluster[0], data_dir + file));
    record.remove("build");
    ASSERT_TRUE(disk.write_file(data_dir + file, json::write_checked(record), 0600));
  };
  EXPECT_EQ(restart(), 0u);
  remove_build_from("/format.json");
  EXPECT_EQ(restart(), 1u);
  EXPECT_EQ(restart(), 1u);
  remove_build_from(cluster::kMemberFile);  // as after a roll-back to 0.2.0
  EXPECT_EQ(restart(), 2u);
  cluster.world.run_for(minutes(10));
  EXPECT_EQ(restart(), 2u);
  EXPECT_EQ(backups("gw0-").size(), 1u);
}

}  // namespace
}  // namespace coracle::daemon
