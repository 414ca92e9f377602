// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/name_claim.h"

#include <gtest/gtest.h>

#include "base/error_reason.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::cluster {
namespace {

struct NameClaimTest : ::testing::Test {
  void put_node(const std::string& metadata, const std::string& spec = "") {
    cluster.put(api::kNode,
                "{metadata: {name: gw, " + metadata + "}, spec: {" + spec +
                    "}, status: {addresses: [{type: InternalIP, address: 192.0.2.7}]}}");
  }
  std::string_view answer(std::string_view hardware,
                          std::string_view fallback,
                          std::string_view address = "192.0.2.9") {
    const Result<> free =
        check_name_claim(cluster.state(), members, {"gw", fallback, hardware, "key", address});
    if (free) return "admitted";
    return has_reason(free.error(), kUseFallbackName) ? "fallback" : "refused";
  }

  const std::string of_a = "annotations: {coracle.io/hardware: a}";
  port_sim::World world{3};
  node::FakeCluster cluster{world.machine().clock()};
  std::vector<store::Member> members;
};

TEST_F(NameClaimTest, TheHardwareDecidesAndNotTheAddress) {
  put_node(of_a);
  EXPECT_EQ(answer("a", "gw-a"), "admitted");
  EXPECT_EQ(answer("b", "gw-b", "192.0.2.7"), "fallback");
  EXPECT_EQ(answer("b", "", "192.0.2.7"), "refused");
}

TEST_F(NameClaimTest, ANodeOfAnOlderReleaseIsKnownByItsAddress) {
  put_node("");
  EXPECT_EQ(answer("b", "gw-b", "192.0.2.7"), "admitted");
  EXPECT_EQ(answer("b", "gw-b"), "fallback");
  EXPECT_EQ(answer("b", ""), "admitted");
}

TEST_F(NameClaimTest, ANodeOutOfServiceGoesOnlyToADeviceThatNamesIt) {
  put_node(of_a, "taints: [{key: node.kubernetes.io/out-of-service, effect: NoExecute}]");
  EXPECT_EQ(answer("b", ""), "admitted");
  EXPECT_EQ(answer("b", "gw-b"), "fallback");
}

TEST_F(NameClaimTest, AServerHoldsItsNameUntilItIsRemoved) {
  members = {{1, "gw", {"192.0.2.7:6444"}, "192.0.2.7:6443"}};
  EXPECT_EQ(answer("b", "gw-b"), "fallback") << "it has no Node";
  put_node(of_a + ", labels: {node-role.kubernetes.io/control-plane: 'true'}");
  EXPECT_EQ(answer("b", ""), "refused");
  members.clear();
  EXPECT_EQ(answer("b", ""), "admitted");
}

TEST_F(NameClaimTest, AReflashedDeviceReturnsToItsFallback) {
  EXPECT_EQ(answer("b", "gw-b"), "admitted");
  cluster.put(api::kNode, "{metadata: {name: gw-b}}");
  EXPECT_EQ(answer("b", "gw-b"), "fallback");
}

}  // namespace
}  // namespace coracle::cluster
