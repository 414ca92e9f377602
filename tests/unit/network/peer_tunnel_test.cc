// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/links/peer_tunnel.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::node {
namespace {

class PeerTunnelTest : public ::testing::Test {
 protected:
  PeerTunnelTest() { add_link("eth0", "192.0.2.1/24", 1500, true); }
  void add_link(const char* name, const char* address, uint32_t mtu, bool has_neighbours) {
    state_.links.push_back(
        {name, "", true, false, false, mtu, {*parse_cidr(address)}, true, has_neighbours});
  }
  void add_route(const char* to, const char* link, const char* via) {
    state_.routes.push_back({*parse_cidr(to), link, parse_ip(via), 0, false});
  }
  // The tunnel's MTU for a node at this address; 0: it is not in the tunnel.
  uint32_t mtu_for(const char* address, bool is_in_tunnel = false) {
    const port::TunnelPeer node{*parse_ip4(address), *parse_networks("10.42.2.0/24")};
    return needs_vxlan(options_, state_, node, is_in_tunnel)
               ? plan_tunnel(options_, state_, {node}).mtu
               : 0;
  }

  TunnelOptions options_{
      "coracle0", 8472, 0, {*parse_ip4("192.0.2.1"), *parse_networks("10.42.1.0/24")}};
  port::NetworkState state_;
};

TEST_F(PeerTunnelTest, TakesOnlyNodesBehindARouter) {
  EXPECT_EQ(mtu_for("198.51.100.2"), 0u);
  add_route("0.0.0.0/0", "eth0", "192.0.2.254");
  EXPECT_EQ(mtu_for("198.51.100.2"), 1450u);
  EXPECT_EQ(mtu_for("192.0.2.2"), 0u);
  add_route("198.51.100.0/24", "eth0", "");
  EXPECT_EQ(mtu_for("198.51.100.2"), 0u);
}

TEST_F(PeerTunnelTest, TakesNodesOnALinkWithoutArpAndHeedsItsMtu) {
  add_link("wg0", "203.0.113.1/24", 1420, false);
  add_route("203.0.113.0/24", "wg0", "");
  EXPECT_EQ(mtu_for("203.0.113.2"), 1370u);
  options_.pod_mtu = 1200;
  EXPECT_EQ(mtu_for("203.0.113.2"), 1200u);
}

TEST_F(PeerTunnelTest, LeavesARangeToTheHostsOwnRoute) {
  add_route("0.0.0.0/0", "eth0", "192.0.2.254");
  add_route("10.42.2.0/24", "eth0", "192.0.2.254");
  EXPECT_EQ(mtu_for("198.51.100.2"), 0u);
}

TEST_F(PeerTunnelTest, ALostLeaseChangesNothing) {
  state_.links.clear();
  add_link("wwan0", "100.64.0.9/30", 1500, false);
  add_route("0.0.0.0/0", "wwan0", "");
  EXPECT_EQ(mtu_for("192.0.2.2"), 0u);
  state_.routes.clear();
  state_.links.push_back({"vx.coracle0", "", true, false, false, 1450, {}});
  EXPECT_EQ(mtu_for("198.51.100.2", true), 1450u);
}

}  // namespace
}  // namespace coracle::node
