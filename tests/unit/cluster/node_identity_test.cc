// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/node_identity.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::cluster {
namespace {

struct NodeIdentityTest : ::testing::Test {
  // What is said to a device at 192.0.2.9 that wants the name of this Node; empty: it may have it.
  std::string answer(const std::string& node, bool is_agent = false) {
    cluster.put(api::kNode, node);
    const Result<> free =
        check_name(*cluster.state().get(api::kNode, {}, "gw"), "192.0.2.9", is_agent);
    return free ? "" : free.error().message;
  }
  static std::string running(const std::string& at, const std::string& ready = "True") {
    return "{metadata: {name: gw}, status: {conditions: [{type: Ready, status: \"" + ready +
           "\"}], addresses: [{type: InternalIP, address: " + at +
           "}, {type: Hostname, address: gw}]}}";
  }

  port_sim::World world{3};
  node::FakeCluster cluster{world.machine().clock()};
};

TEST_F(NodeIdentityTest, ASecondDeviceOfTheNameDoesNotDriveOutTheFirst) {
  EXPECT_NE(answer(running("192.0.2.7")).find("runs at 192.0.2.7; choose another"),
            std::string::npos);
}

TEST_F(NodeIdentityTest, ADeviceThatWasFlashedAnewKeepsItsName) {
  EXPECT_EQ(answer(running("192.0.2.9")), "");
  EXPECT_EQ(answer(running("192.0.2.7", "Unknown")), "") << "its address may be new, too";
  EXPECT_EQ(answer("{metadata: {name: gw}}"), "") << "never ran";
}

TEST_F(NodeIdentityTest, AnAgentWaitsUntilTheNodeIsNoLongerReady) {
  EXPECT_NE(answer(running("192.0.2.9"), true).find("is still Ready"), std::string::npos);
  EXPECT_EQ(answer(running("192.0.2.9", "Unknown"), true), "");
}

TEST_F(NodeIdentityTest, ADeviceWithTwoAddressesIsKnownByTheFirst) {
  EXPECT_EQ(answer(running("192.0.2.9}, {type: InternalIP, address: \"2001:db8::9\"")), "");
}

TEST_F(NodeIdentityTest, ARenamedServerIsKnownByItsAddress) {
  cluster.put(api::kNode,
              "{metadata: {name: gw, labels: {node-role.kubernetes.io/control-plane: \"\"}}, "
              "status: {addresses: [{type: InternalIP, address: 192.0.2.7}]}}");
  const api::ObjectRef node = cluster.state().get(api::kNode, {}, "gw");
  EXPECT_TRUE(is_node_of_member(*node, {{1, "former-name", {"192.0.2.7:6444"}, {}}}));
  EXPECT_FALSE(is_node_of_member(*node, {{2, "other", {"192.0.2.70:6444"}, {}}}))
      << "it was removed";
}

}  // namespace
}  // namespace coracle::cluster
