// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/static_pod/mirror_pods.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::node {
namespace {

struct MirrorPodsTest : ::testing::Test, MirrorPods::Source {
  void SetUp() override {
    cluster.put(api::kNode, "metadata: {name: gw-1}");
    files.put(api::kPod, "metadata: {name: web, namespace: default}\nspec: {nodeName: gw-1}");
    subscription = cluster.subscribe([this](const api::Change&) { mirrors.check(name); });
    mirrors.check(name);
  }
  api::ObjectRef static_pod(const PodName& wanted) const override {
    return files.get(api::kPod, wanted.first, wanted.second);
  }
  void on_mirror_refused(const std::string& message) override { refusals.push_back(message); }
  api::ObjectRef mirror() const { return cluster.get(api::kPod, name.first, name.second); }

  const PodName name{"default", "web"};
  port_sim::World world{1};
  FakeCluster cluster{world.machine().clock()};
  FakeCluster files{world.machine().clock()};
  MirrorPods mirrors{cluster, world.machine().clock(), "gw-1", *this};
  std::vector<std::string> refusals;
  Handle subscription;
};

TEST_F(MirrorPodsTest, ARefusalDelaysTheMirrorNoLongerThanItHasLasted) {
  cluster.refusal = Code::kForbidden;
  world.run_for(seconds(30));
  ASSERT_FALSE(mirror());
  EXPECT_EQ(refusals.size(), 1u);
  cluster.refusal.reset();
  world.run_for(seconds(30));
  EXPECT_TRUE(mirror());
}

TEST_F(MirrorPodsTest, ADeletedMirrorReturnsAfterAGapThatKubectlCanSee) {
  world.run_for(seconds(1));
  ASSERT_TRUE(mirror());
  cluster.remove(api::kPod, name.first, name.second, 30);
  world.run_for(milliseconds(500));
  EXPECT_FALSE(mirror());
  world.run_for(seconds(1));
  EXPECT_TRUE(mirror());
}

}  // namespace
}  // namespace coracle::node
