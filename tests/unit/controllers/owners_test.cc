// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/owners.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/pods.h"
#include "controllers/rows.h"
#include "controllers/workload/pod_limit.h"
#include "tests/unit/controllers/census_of.h"
#include "tests/unit/controllers/cluster.h"
#include "tests/unit/controllers/manifest.h"
#include "tests/unit/controllers/watched.h"

namespace coracle::controllers {
namespace {

using testing::Watched;

struct Still final : Ages {
  Duration since_change(const api::Object&) const override { return {}; }
};

// The API takes no generateName that is longer than a name.
TEST(NewPod, HasAPrefixThatMayBeOneEvenIfItsOwnerHasTheLongestName) {
  for (const size_t length : {252, 253}) {
    const std::string name(length, 'a');
    const auto owner = api::make_object(
        api::kReplicaSet,
        join({R"({"kind":"ReplicaSet","apiVersion":"apps/v1","metadata":{"name":")", name,
              R"(","namespace":"d","uid":"u"}})"}),
        1);
    json::Tree tree;
    const json::Node pod = new_pod(tree, **owner, {});
    EXPECT_EQ(pod["metadata"]["generateName"].string(), length == 252 ? name + "-" : name);
  }
}

TEST(Adopters, AreAskedAgainOnlyWhenAnOrphanGetsOtherLabels) {
  testing::Cluster cluster(Wall{1});
  const auto woken = [&](const char* line) {
    EXPECT_TRUE(testing::put_line(cluster, line));
    Keys keys;
    const Census census;
    for (const api::Change& change : cluster.take_changes())
      wake_adopters_of(api::kReplicaSet, {change, census}, cluster, keys);
    return keys.size();
  };
  ASSERT_TRUE(testing::put_line(cluster, "replicaset d/web replicas=1"));
  cluster.take_changes();
  EXPECT_EQ(woken("pod d/a labels=app:web"), 1u);
  EXPECT_EQ(woken("pod d/a labels=app:web phase=Running"), 0u);
  EXPECT_EQ(woken("pod d/a labels=app:web,more:yes"), 1u);
}

TEST(CreatablePods, AreLimitedByTheirNumber) {
  const testing::Cluster cluster(Wall{1});
  const Census census;
  const Still ages;
  const Now now{cluster, cluster.now, ages, census, {}};
  const auto creatable = [&](size_t template_bytes, size_t existing) {
    const Parsed set = parse(*api::make_object(
        api::kReplicaSet,
        join({R"({"kind":"ReplicaSet","apiVersion":"apps/v1","metadata":{"name":"a"},)",
              R"("spec":{"template":{"a":")", std::string(template_bytes, 'a'), R"("}}})"}),
        1));
    api::Plan plan;
    const size_t count = creatable_pods(now, set, existing, 500, plan);
    return plan.notes.empty() ? std::to_string(count) : plan.notes[0].message;
  };
  EXPECT_EQ(creatable(1000, 1337), "500");
  EXPECT_EQ(creatable(1000, 2040), "8");
  EXPECT_EQ(
      creatable(1000, 2048),
      "No more Pods are created: the limit is 2048 for a ReplicaSet in a cluster of this size");
  EXPECT_EQ(creatable(1'000'000, 0), "1") << "in one plan";
}

TEST(Claim, ReadsNoPodsOfOthers) {
  testing::Cluster cluster(Wall{1'700'000'000'000'000'000});
  for (const char* line : {"replicaset d/web replicas=1", "replicaset d/other replicas=1",
                           "pod d/web-a owner=web labels=app:web phase=Running ready",
                           "pod d/other-a owner=other labels=app:other phase=Running ready",
                           "pod d/alone labels=app:alone phase=Running ready"})
    ASSERT_TRUE(testing::put_line(cluster, line)) << line;
  const Census census = testing::census_of(cluster);
  const Watched state(cluster);
  const Still ages;
  const Now now{state, cluster.now, ages, census, {}};
  ASSERT_TRUE(kReplicaSetController.plan(now, {&api::kReplicaSet, "d", "web"}));
  EXPECT_EQ(state.read, "web web-a ");
}

}  // namespace
}  // namespace coracle::controllers
