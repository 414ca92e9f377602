// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/storage_stats.h"

#include <gtest/gtest.h>

#include "api/pod/list_limits.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::nodeapi {
namespace {

using StorageStatsTest = node::AgentTest;

TEST_F(StorageStatsTest, AScrapeReadsEachClaimAFewTimes) {
  ASSERT_TRUE(machine_.disk().make_directories("/disk", 0755));
  cluster_.put(api::kPersistentVolumeClaim, R"({metadata: {name: c, namespace: default, uid: c1},
      spec: {volumeName: v}, status: {phase: Bound}})");
  cluster_.put(api::kPersistentVolume, R"({metadata: {name: v},
      spec: {local: {path: /disk}, claimRef: {namespace: default, name: c, uid: c1}}})");
  std::string volumes;
  std::string mounts;
  for (size_t i = 0; i < api::kClaimsPerPodMax; ++i) {
    const std::string name = "v" + std::to_string(i);
    volumes += join({"{name: ", name, ", persistentVolumeClaim: {claimName: c}},"});
    mounts += join({"{name: ", name, ", mountPath: /", name, "},"});
  }
  start();
  load_busybox();
  cluster_.put(
      api::kPod,
      join(
          {"{metadata: {name: web, namespace: default, uid: p1}, spec: {nodeName: gw-1, volumes: [",
           volumes, "], containers: [{name: web, image: busybox, volumeMounts: [", mounts,
           "]}]}}"}));
  run(seconds(5));
  ASSERT_EQ(status()["phase"].string(), "Running");

  StorageStats stats(*agent_, StorageStats::Scope::kClaims);
  cluster_.objects_read = 0;
  stats.refresh();
  EXPECT_LE(cluster_.objects_read, 4 * api::kClaimsPerPodMax);
  run(seconds(5));
  ASSERT_NE(stats.find("p1"), nullptr);
  EXPECT_EQ(stats.find("p1")->volumes.size(), api::kClaimsPerPodMax);
}

}  // namespace
}  // namespace coracle::nodeapi
