// SPDX-License-Identifier: GPL-2.0-or-later
// Whole daemons in simulated time, where durations are exact.
#include <gtest/gtest.h>

#include "base/search.h"
#include "cluster/startup/daemon_status.h"
#include "store/disk/damage.h"
#include "tests/unit/daemon/simulated_cluster.h"

namespace coracle::daemon {
namespace {

struct DaemonTest : ::testing::Test {
  bool reaches(const SimulatedDevice& device, Phase phase) {
    return cluster.world.run_until([&] { return device.phase() == phase; }, minutes(1));
  }
  // As a client that retries sees it.
  int64_t ms_until_a_write_through(SimulatedDevice& server) {
    const Mono start = cluster.world.now();
    for (int attempt = 0; attempt < 50 && !cluster.write(server, "w" + std::to_string(attempt));
         ++attempt)
      cluster.world.run_for(milliseconds(20));
    return (cluster.world.now() - start).ms();
  }
  void isolate(SimulatedDevice& device) {
    for (uint32_t other = 1; other <= 5; ++other) {
      if (other != device.machine().number())
        cluster.world.net().cut(device.machine().number(), other, true);
    }
  }

  SimulatedCluster cluster;
};

TEST_F(DaemonTest, AKilledLeaderIsReplacedWithoutAnElectionTimeout) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  cluster[0].kill();
  EXPECT_LE(ms_until_a_write_through(cluster[2]), 300);
}

TEST_F(DaemonTest, ASilentLeaderIsReplacedWithinTwoElectionTimeouts) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  cluster.world.run_for(seconds(30));
  isolate(cluster[0]);
  const int64_t outage = ms_until_a_write_through(cluster[2]);
  EXPECT_GE(outage, 500);
  EXPECT_LE(outage, 1500);
}

TEST_F(DaemonTest, AStoppedLeaderHasASuccessorBeforeItExits) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  cluster[0].send_stop_signal();
  ASSERT_TRUE(cluster.world.run_until([&] { return !cluster[0].is_running(); }, milliseconds(20)));
  EXPECT_EQ(cluster[0].failure(), "");
  EXPECT_LE(ms_until_a_write_through(cluster[2]), 20);
}

TEST_F(DaemonTest, ALeaderThatReachesNoSuccessorStopsAfterASecond) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(2));
  isolate(cluster[0]);
  cluster[0].send_stop_signal();
  EXPECT_TRUE(
      cluster.world.run_until([&] { return !cluster[0].is_running(); }, milliseconds(1005)));
}

TEST_F(DaemonTest, RenewedCertificatesCauseNoElection) {
  for (int i = 0; i < 3; ++i)
    cluster.add("server").config.certificate_life = "60s";
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  const std::string first = cluster[0].pki_file("peer.crt");
  const std::string term = cluster.term(cluster[1]);
  cluster.world.run_for(seconds(100));
  EXPECT_NE(cluster[0].pki_file("peer.crt"), first);
  EXPECT_EQ(cluster.term(cluster[1]), term);
  EXPECT_TRUE(cluster.write(cluster[1], "after"));
}

TEST_F(DaemonTest, AServerRestartsWhenItsDiskWorksAgain) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  port_sim::SimDisk& disk = cluster[1].machine().disk();
  disk.faults() = {.io_error_at = disk.platter().operations() + 1, .io_errors_last = true};
  ASSERT_TRUE(cluster.write(cluster[0], "meanwhile"));
  ASSERT_TRUE(reaches(cluster[1], Phase::kDiskFailure));
  cluster.world.run_for(seconds(10));
  EXPECT_FALSE(cluster[1].command({"health"}));
  EXPECT_TRUE(contains(cluster.get(cluster[0], "/api/v1/nodes/gw1", {"status", "conditions"}),
                       "DataDiskFailed"));
  disk.faults() = {};
  ASSERT_EQ(cluster.await_health(cluster[1]), "");
  EXPECT_TRUE(cluster.has(cluster[1], "meanwhile"));
}

// The next server of a rolling update asks /readyz whether it may reboot.
TEST_F(DaemonTest, ARestartedServerIsHealthyOnlyOnceItsApiIsReady) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  for (size_t restart = 0; restart < 6; ++restart) {
    SimulatedDevice& server = cluster[restart % 3];
    server.kill();
    server.start();
    for (int step = 0; step < 3000 && !server.command({"health"}); ++step)
      cluster.world.run_for(milliseconds(10));
    const cluster::ApiResponse response = cluster.request(server, "GET", "/readyz");
    EXPECT_EQ(response.body ? *response.body : response.body.error().message, "ok") << restart;
  }
}

TEST_F(DaemonTest, AServerWhoseDiskFailsWhileItWaitsForTheStateExits) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  SimulatedDevice& server = cluster.add("server");
  server.start();
  ASSERT_TRUE(reaches(server, Phase::kWaitingForStore));
  port_sim::SimDisk& disk = server.machine().disk();
  disk.faults() = {.io_error_at = disk.platter().operations() + 1, .io_errors_last = true};
  ASSERT_TRUE(reaches(server, Phase::kStopped));
  EXPECT_TRUE(contains(server.failure(), "cannot store the cluster state")) << server.failure();
}

TEST_F(DaemonTest, AServerThatWaitsForTheStateSaysWhyAndExitsIfItIsRemoved) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  SimulatedDevice& server = cluster.add("server");
  server.start();
  ASSERT_TRUE(reaches(server, Phase::kWaitingForStore));
  cluster.world.net().cut(2, 3, true);  // The laptop is the first machine.
  cluster.world.run_for(seconds(11));
  const auto status = cluster::read_daemon_status(server.machine().disk(), server.config.run_dir);
  ASSERT_TRUE(status);
  EXPECT_TRUE(contains(status->message, "TCP port 6444"));
  ASSERT_TRUE(cluster[0].command({"member", "remove", server.config.node_name}));
  cluster.world.net().cut(2, 3, false);
  ASSERT_TRUE(reaches(server, Phase::kStopped));
  EXPECT_TRUE(contains(server.failure(), "was removed")) << server.failure();
}

TEST_F(DaemonTest, AJoiningServerRestartsWithTheSettingsOfTheCluster) {
  cluster.add("server").config.max_store_size = "64Mi";
  cluster[0].config.given.emplace_back("max-store-size");
  ASSERT_NO_FATAL_FAILURE(cluster.form(2));
  cluster.world.run_for(seconds(30));
  EXPECT_EQ(std::ranges::count(cluster[1].phases, Phase::kReconfiguring), 1);
  EXPECT_EQ(cluster.await_health(cluster[1]), "");
}

TEST_F(DaemonTest, DevicesWaitForAFirstServerThatStartsLater) {
  SimulatedDevice& first = cluster.add("server");
  SimulatedDevice& agent = cluster.add("agent");
  agent.config.join = "10.0.0.99," + first.address();
  agent.start();
  cluster.world.run_for(minutes(2));
  EXPECT_EQ(agent.phase(), Phase::kJoining);
  first.start();
  EXPECT_EQ(cluster.await_health(agent), "");
}

TEST_F(DaemonTest, AWrongTokenEndsTheStart) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(1));
  SimulatedDevice& agent = cluster.add("agent");
  agent.config.token = "abcdef.ffffffffffffffff";
  agent.start();
  ASSERT_TRUE(reaches(agent, Phase::kStopped));
  EXPECT_TRUE(contains(agent.failure(), "cannot prove that it knows the token")) << agent.failure();
}

TEST_F(DaemonTest, AFirstServerRebuildsItsStoreFromMembersThatHaveJustJoined) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  cluster[0].cut_power();
  ASSERT_TRUE(
      store::condemn(cluster[0].config.data_dir + "/store", "test", cluster[0].machine().disk()));
  cluster[0].start();
  ASSERT_EQ(cluster.await_health(cluster[0]), "");
  EXPECT_EQ(cluster.await_voters(3), "");
}

TEST_F(DaemonTest, AResetIsIgnoredWhileTheOthersHaveAQuorum) {
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  cluster[0].cut_power();
  cluster[0].config.cluster_reset = true;
  cluster[0].start();
  ASSERT_EQ(cluster.await_health(cluster[0]), "");
  EXPECT_EQ(cluster.await_voters(3), "");
}

TEST_F(DaemonTest, ANewClusterTakesBackupsUnaskedAlsoAfterARestart) {
  SimulatedDevice& server = cluster.add("server");
  server.start();
  ASSERT_EQ(cluster.await_health(server), "");
  cluster.world.run_for(seconds(1));
  server.cut_power();
  server.start();
  cluster.world.run_for(minutes(32));
  EXPECT_PRED2(contains, server.command({"backup"}).value(), "-000001-");
}

TEST_F(DaemonTest, AResetClusterGetsItsFirstBackupWithinMinutes) {
  SimulatedDevice& server = cluster.add("server");
  server.config.backup_interval = "6h";
  const auto backup_after_start = [&] {
    server.start();
    EXPECT_EQ(cluster.await_health(server), "");
    const Wall started = server.machine().clock().wall();
    cluster.world.run_for(minutes(2));
    const Result<std::string> line = server.command({"backup"});
    port::Disk& disk = server.machine().disk();  // which gives files no time by itself
    const std::string directory = server.config.data_dir + "/backups";
    const std::vector<std::string> names = disk.list(directory).value();
    for (const std::string& name : names)
      EXPECT_TRUE(disk.tree(directory).value()->set_modified(name, started));
    server.cut_power();
    return line ? *line : line.error().message;
  };
  EXPECT_PRED2(contains, backup_after_start(), "-000001-");
  EXPECT_PRED2(contains, backup_after_start(), "-000001-");
  server.config.cluster_reset = true;
  EXPECT_PRED2(contains, backup_after_start(), "-000002-");
}

}  // namespace
}  // namespace coracle::daemon
