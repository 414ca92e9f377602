// SPDX-License-Identifier: GPL-2.0-or-later
// Each path through the life cycle, with a power cut at the entry of each phase and at some of its
// disk operations. CORACLE_DISK_CUTS=n tries that many, evenly spread; `make test-all` tries all.
#include <cstdlib>

#include <gtest/gtest.h>

#include "base/search.h"
#include "store/disk/damage.h"
#include "tests/unit/daemon/simulated_cluster.h"

namespace coracle::daemon {
namespace {

using enum Phase;

struct Scenario {
  const char* name;
  size_t servers;  // before
  size_t agents;
  size_t voters;  // afterwards
  // Sets the device off on its path, without running the world.
  SimulatedDevice& (*begin)(SimulatedCluster& cluster);
  std::vector<Phase> path;
};

void PrintTo(const Scenario& scenario, std::ostream* out) {  // NOLINT: GoogleTest's name
  *out << scenario.name;
}

SimulatedDevice& started(SimulatedDevice& device) {
  device.start();
  return device;
}

SimulatedDevice& new_server(SimulatedCluster& cluster) {
  return started(cluster.add("server"));
}

SimulatedDevice& new_agent(SimulatedCluster& cluster) {
  return started(cluster.add("agent"));
}

SimulatedDevice& damaged_store(SimulatedCluster& cluster) {
  cluster[2].cut_power();
  EXPECT_TRUE(
      store::condemn(cluster[2].config.data_dir + "/store", "test", cluster[2].machine().disk()));
  return started(cluster[2]);
}

SimulatedDevice& damaged_keys(SimulatedCluster& cluster) {
  cluster[1].cut_power();
  for (const char* file : {"/pki/ca.crt", "/pki/secrets.key"})
    EXPECT_TRUE(
        cluster[1].machine().disk().replace_file(cluster[1].config.data_dir + file, "x", 0600));
  return started(cluster[1]);
}

SimulatedDevice& last_survivor(SimulatedCluster& cluster) {
  cluster[0].cut_power();
  cluster[1].cut_power();
  cluster[0].config.cluster_reset = true;
  return started(cluster[0]);
}

SimulatedDevice& new_address(SimulatedCluster& cluster) {
  cluster[1].change_address("10.0.0.200");
  return cluster[1];
}

SimulatedDevice& stopped_leader(SimulatedCluster& cluster) {
  cluster[0].send_stop_signal();
  return cluster[0];
}

SimulatedDevice& failing_disk(SimulatedCluster& cluster) {
  port_sim::SimDisk& disk = cluster[1].machine().disk();
  disk.faults().io_error_at = disk.platter().operations() + 1;
  disk.faults().io_errors_last = true;
  cluster.add("agent").start();  // Its join is written.
  return cluster[1];
}

std::vector<Phase> then_serves(std::vector<Phase> path) {
  path.insert(path.end(), {kQueryingRuntime, kStartingServices, kServing});
  return path;
}

const Scenario kScenarios[] = {
    {"FirstStart", 0, 0, 1, new_server, then_serves({kInspecting, kFirstStart, kOpeningStore})},
    {"ServerJoin", 1, 0, 2, new_server,
     then_serves({kInspecting, kJoining, kOpeningStore, kWaitingForStore})},
    {"AgentJoin", 1, 0, 1, new_agent, then_serves({kInspecting, kJoining})},
    {"DamagedStore", 3, 0, 3, damaged_store,
     then_serves({kInspecting, kCheckingCredentials, kOpeningStore, kRejoining, kOpeningStore,
                  kWaitingForStore})},
    {"DamagedKeys", 2, 0, 2, damaged_keys,
     then_serves({kInspecting, kCheckingCredentials, kOpeningStore})},
    {"ClusterReset", 2, 0, 1, last_survivor,
     then_serves({kInspecting, kCheckingCredentials, kRecovering, kOpeningStore})},
    {"ServerAddressChange", 3, 0, 3, new_address,
     then_serves({kAddressChange, kIdle, kInspecting, kCheckingCredentials, kOpeningStore})},
    {"AgentAddressChange", 1, 1, 1, new_address,
     then_serves({kAddressChange, kIdle, kInspecting, kCheckingCredentials})},
    {"DiskFailure", 3, 0, 3, failing_disk, {kProbingDisk, kDiskFailure}},
    {"Shutdown", 2, 0, 2, stopped_leader, {kShutdown, kClosing, kStopped}},
};

struct Cut {
  size_t phase = 0;  // counted from 1
  uint64_t operation = 0;
};

class PowerCut : public ::testing::TestWithParam<Scenario> {
 protected:
  // Without a cut, it checks the path and counts its disk operations.
  void run(Cut cut) {
    SCOPED_TRACE(join(
        {"phase ", std::to_string(cut.phase), ", disk operation ", std::to_string(cut.operation)}));
    const Scenario& scenario = GetParam();
    SimulatedCluster cluster;
    if (scenario.servers > 0) {
      ASSERT_NO_FATAL_FAILURE(cluster.form(scenario.servers, scenario.agents));
      ASSERT_TRUE(cluster.write(cluster[0], "before"));
    }
    SimulatedDevice& device = scenario.begin(cluster);
    port_sim::SimDisk& disk = device.machine().disk();
    const uint64_t first = disk.platter().operations();
    device.phases.clear();
    device.power_off_at_phase = cut.phase;
    if (cut.operation != 0) disk.faults().power_off_at = first + cut.operation;
    cluster.world.run_until([&] { return !device.has_power() || device.phases == scenario.path; },
                            minutes(2));
    if (cut.phase == 0 && cut.operation == 0) {
      ASSERT_EQ(device.phases, scenario.path) << device.failure();
      operations = disk.platter().operations() - first;
      return;
    }
    ASSERT_FALSE(device.has_power());
    device.cut_power();
    device.start();
    ASSERT_EQ(cluster.await_health(device), "");
    ASSERT_EQ(cluster.await_voters(scenario.voters), "");
    SimulatedDevice& server = device.config.role == "server" ? device : cluster[0];
    EXPECT_EQ(cluster.has(server, "before"), scenario.servers > 0);
    EXPECT_TRUE(cluster.write(server, "after"));
    EXPECT_TRUE(contains(
        cluster.get(server, "/api/v1/nodes/" + device.config.node_name, {"status", "addresses"}),
        device.address()));
  }

  uint64_t operations = 0;
};

TEST_P(PowerCut, LosesNothingAndTheNextStartCompletes) {
  ASSERT_NO_FATAL_FAILURE(run({}));
  for (size_t phase = 1; phase <= GetParam().path.size(); ++phase)
    run({.phase = phase});
  const char* wanted = std::getenv("CORACLE_DISK_CUTS");
  const uint64_t cuts =
      std::min(operations, wanted != nullptr ? parse_unsigned(wanted).value() : 2);
  for (uint64_t cut = 0; cut < cuts; ++cut)
    run({.operation = 1 + (2 * cut + 1) * operations / (2 * cuts)});
}

INSTANTIATE_TEST_SUITE_P(Lifecycle,
                         PowerCut,
                         ::testing::ValuesIn(kScenarios),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace coracle::daemon
