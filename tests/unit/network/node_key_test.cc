// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/node_key.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::node {
namespace {

struct KeyRig final {
  explicit KeyRig(uint64_t seed = 1) : world(seed) {
    ASSERT(machine.disk().make_directories("/data", 0700) && machine.disk().sync_directory("/"));
    cluster.put(api::kNode, "metadata: {name: gw1}");
    start();
  }
  void start() {
    key.emplace(NodeKey::Context{cluster, machine.clock(), machine.disk(), machine.random(),
                                 machine.queues().queue(port::QueueName::kNodeState)},
                "gw1", "/data", Callback<>());
    key->publish({{}, 51820});
    world.run_for(seconds(30));
  }
  void annotate(std::string_view name) {
    json::Tree tree;
    const json::Node node = cluster.get(api::kNode, {}, "gw1")->parse(tree);
    node["metadata"].object("annotations").set(name, "changed");
    cluster.put(api::kNode, json::write(node));
    world.run_for(seconds(30));
  }
  pki::X25519Key published() const {
    return api::wireguard_record(*cluster.get(api::kNode, {}, "gw1"))->public_key;
  }
  pki::X25519Key in_use() { return *pki::x25519_public_key(*key->private_key(), machine.random()); }

  port_sim::World world;
  port_sim::Machine& machine = world.machine();
  FakeCluster cluster{machine.clock()};
  std::optional<NodeKey> key;
};

TEST(NodeKey, ChangesOnRequestWithANewIdentityAndWithAge) {
  KeyRig rig;
  std::set<pki::X25519Key> seen = {rig.published()};
  rig.start();
  rig.annotate("example.com/other");
  EXPECT_FALSE(seen.insert(rig.published()).second);
  for (const std::string_view name :
       {api::kRotateKeyAnnotation, std::string_view("coracle.io/identity")}) {
    rig.annotate(name);
    EXPECT_TRUE(seen.insert(rig.published()).second) << name;
  }
  rig.world.run_for(NodeKey::kLife - minutes(120));
  EXPECT_FALSE(seen.insert(rig.published()).second);
  rig.world.run_for(minutes(240));
  EXPECT_TRUE(seen.insert(rig.published()).second);
  EXPECT_EQ(rig.in_use(), rig.published());
}

TEST(NodeKey, StaysWhileNoServerCanPublishAnother) {
  KeyRig rig;
  rig.cluster.is_unreachable = true;
  rig.annotate(api::kRotateKeyAnnotation);
  rig.start();
  EXPECT_EQ(rig.in_use(), rig.published());
}

TEST(NodeKey, ThatCannotBeSavedIsNotPublished) {
  KeyRig rig;
  const pki::X25519Key old = rig.published();
  rig.machine.disk().faults().capacity = 1;
  rig.annotate(api::kRotateKeyAnnotation);
  EXPECT_EQ(rig.published(), old);
  EXPECT_NE(rig.key->problem().find("cannot save"), std::string::npos);
  rig.machine.disk().faults().capacity = UINT64_MAX;
  rig.world.run_for(seconds(30));
  EXPECT_NE(rig.published(), old);
  EXPECT_EQ(rig.key->problem(), "");
}

TEST(NodeKey, IsThePublishedOneAfterAPowerCutAtAnyStep) {
  for (uint64_t step = 1; step <= 14; ++step) {
    KeyRig rig(step);
    port_sim::SimDisk& disk = rig.machine.disk();
    disk.faults().power_off_at = disk.platter().operations() + step;
    rig.annotate(api::kRotateKeyAnnotation);
    rig.key.reset();
    disk.power_off();
    disk.faults() = {};
    disk.power_on();
    rig.cluster.is_unreachable = true;
    rig.start();
    EXPECT_EQ(rig.in_use(), rig.published()) << step;
  }
}

}  // namespace
}  // namespace coracle::node
