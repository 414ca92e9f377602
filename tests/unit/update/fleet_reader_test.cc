// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/controller/fleet_reader.h"

#include <gtest/gtest.h>

#include "api/kinds/update/update_plan.h"
#include "base/bytes.h"
#include "storage/api/replication.h"
#include "tests/unit/controllers/census_of.h"

namespace coracle::controllers {
namespace {

class FleetReader : public ::testing::Test, Ages {
 protected:
  void put(const api::Kind& kind, std::string_view yaml) {
    json::Tree tree;
    ASSERT_TRUE(tree.parse_yaml(yaml));
    cluster_.put(kind, tree.root());
  }
  void put_node(std::string_view name, std::string_view ready) {
    put(api::kNode, join({"{metadata: {name: ", name,
                          "}, status: {conditions: [{type: Ready, status: '", ready, "'}]}}"}));
  }
  Fleet read(Duration clock_lag = {}) {
    const Census census = testing::census_of(cluster_);
    Now now{cluster_, cluster_.now, *this, census, {}};
    now.cluster_time = now.wall + clock_lag;
    return read_fleet(now);
  }
  Duration since_change(const api::Object&) const override { return {}; }

  testing::Cluster cluster_{unix_time(60)};
};

TEST_F(FleetReader, AReplicaIsNeededUntilItsPeerIsReadyConnectedAndCurrent) {
  api::ReplicationRecord record;
  record.is_formatted = true;
  record.replicas = {{{"a", 1, true}, {"b", 2, true}}};
  record.replicas[0].report.is_connected = record.replicas[1].report.is_connected = true;
  const auto needed = [&] {
    put(api::kPersistentVolume,
        join({"{metadata: {name: v, annotations: {coracle.io/replication: '",
              api::replication_text(record),
              "'}}, spec: {csi: {driver: replicated.coracle.io}}}"}));
    const Fleet fleet = read();
    std::string names;
    for (const FleetReplica& replica : fleet.replicas) {
      if (replica.is_needed) names += fleet.nodes[replica.node].name;
    }
    return names;
  };
  put_node("a", "True");
  EXPECT_EQ(needed(), "");
  put_node("b", "False");
  EXPECT_EQ(needed(), "a");
  put_node("b", "True");
  EXPECT_EQ(needed(), "");
  record.replicas[1].is_current = false;
  EXPECT_EQ(needed(), "a");
  record.replicas[1] = {"b", 2, true};
  EXPECT_EQ(needed(), "a");
}

TEST_F(FleetReader, AClockThatIsNotSetOpensNoWindow) {
  put(api::kUpdatePlan,
      "{metadata: {name: p}, spec: {window: {start: '00:00', end: '04:00', timeZone: UTC}}}");
  EXPECT_EQ(read().plans[0].closed_window, "");
  EXPECT_EQ(read(seconds(1'700'000'000)).plans[0].closed_window,
            "the window needs a clock that is set");
}

}  // namespace
}  // namespace coracle::controllers
