// SPDX-License-Identifier: GPL-2.0-or-later
#include <map>

#include "port/linux/netlink/sysctl.h"
#include "tests/unit/port_linux/nft/packet_filter_fixture.h"

namespace coracle::port_linux {
namespace {

// Beside the node of its fixture, 172.30.0.1, another one: 172.30.0.9, with pod 4.
class TwoNodesTest : public PacketFilterTest {
 protected:
  void SetUp() override {
    PacketFilterTest::SetUp();
    if (IsSkipped()) return;
    other_ = add_machine_outside();
    const pid_t pod = new_pod();
    {
      auto visit = NetworkVisit::enter(other_);
      ASSERT_TRUE(visit);
      ASSERT_TRUE(set_sysctl("ipv4/ip_forward", "1"));
      ASSERT_TRUE(links_.ensure_bridge("cni-test", {cidr("10.42.7.1/24")}));
      ASSERT_TRUE(links_.connect_pod({port::network_namespace_of(pod),
                                      "cor-0",
                                      "cni-test",
                                      {{cidr("10.42.7.2/24"), ip("10.42.7.1")}}}));
      ASSERT_TRUE(links_.ensure_route_via(cidr("10.42.0.0/24"), ip("172.30.0.1")));
      ASSERT_TRUE(other_filter_.apply(ruleset_));
    }
    ASSERT_TRUE(links_.ensure_route_via(cidr("10.42.7.0/24"), ip("172.30.0.9")));
    for (const int in : {3, 4}) {
      addresses_.push_back(ip(in == 3 ? "172.30.0.9" : "10.42.7.2"));
      servers_.push_back(listening(in, SOCK_STREAM));
    }
  }
  // The address that pod 4 sees a client come from.
  Ip seen(int client, const char* address, uint16_t port) {
    const Fd fd = socket_in(client, SOCK_STREAM);
    EXPECT_EQ(connect(fd, address, port), 0) << client << " to " << address;
    Ip from;
    EXPECT_EQ(accepted(&from), 4);
    return from;
  }
  pid_t other_ = 0;
  NftPacketFilter other_filter_;
};
INSTANTIATE_TEST_SUITE_P(Of, TwoNodesTest, ::testing::Values(4, 6), family_name);

TEST_P(TwoNodesTest, ServicesLeadToPodsOfTheOtherNode) {
  VirtualService node_port = service("0.0.0.0", {4});
  node_port.at.port = 30'080;
  node_port.masquerade = true;
  apply({service("10.43.0.1", {4}), node_port});
  EXPECT_EQ(seen(0, "10.42.7.2", 8080), ip("10.42.0.2"));
  EXPECT_EQ(seen(0, "10.43.0.1", 80), ip("10.42.0.2")) << "as it is";
  EXPECT_EQ(seen(-1, "10.43.0.1", 80), ip("10.42.0.1"));
  EXPECT_EQ(seen(0, "172.30.0.1", 30'080), ip("172.30.0.1"));
  EXPECT_EQ(seen(3, "172.30.0.1", 30'080), ip("172.30.0.1"));
}

// Its network knows a way to the Services, by this node; the other node knows none back.
TEST_P(TwoNodesTest, AMachineOutsideReachesClusterAddresses) {
  apply({service("10.43.0.1", {4})});
  const pid_t machine = add_machine_outside("172.31.0");
  ASSERT_TRUE(run(inside(machine, "ip route add 10.43.0.0/16 via 172.31.0.1")));
  EXPECT_EQ(seen(5, "10.43.0.1", 80), ip("172.30.0.1"));
}

// As of externalTrafficPolicy Local, on a node that has none of the pods and then one.
TEST_P(TwoNodesTest, InsideHasBackendsOfItsOwn) {
  ruleset_.pod_link = "cni-test";
  ASSERT_TRUE(run("ip addr add 192.0.2.1/32 dev lo")) << "nobody else answers to this one";
  VirtualService node_port = service("0.0.0.0", {});
  node_port.at.port = 30'080;
  node_port.inside = backends({4});
  VirtualService balanced = service("192.0.2.1", {});
  balanced.inside = node_port.inside;
  apply({node_port, balanced, service("10.43.0.1", {4})});
  ASSERT_TRUE(run("nft list table ip coracle >&2")) << "administrators will look";
  for (int i = 0; i < 20; i++) {
    EXPECT_EQ(seen(0, "172.30.0.1", 30'080), ip("10.42.0.2")) << "as it is";
    EXPECT_EQ(seen(-1, "192.0.2.1", 80), ip("172.30.0.1"));
  }
  EXPECT_EQ(reach(3, "172.30.0.1", 30'080), -ECONNREFUSED) << "outside";
  node_port.backends = backends({1});
  node_port.inside = backends({1, 4});
  apply({node_port, service("10.43.0.1", {4})});
  std::map<int, int> hits;
  for (int i = 0; i < 40; i++)
    hits[reach(1, "172.30.0.1", 30'080)]++;
  EXPECT_GT(hits[1], 5) << "itself";
  EXPECT_GT(hits[4], 5);
  EXPECT_EQ(hits[1] + hits[4], 40);
  for (int i = 0; i < 20; i++)
    EXPECT_EQ(reach(3, "172.30.0.1", 30'080), 1);
  node_port.inside.clear();
  apply({node_port});
  for (int i = 0; i < 20; i++)
    EXPECT_EQ(reach(0, "172.30.0.1", 30'080), 1);
}

TEST_P(TwoNodesTest, InsideClientsStayWithTheirBackends) {
  ruleset_.pod_link = "cni-test";
  VirtualService sticky = service("0.0.0.0", {1, 4});
  sticky.at.port = 30'080;
  sticky.affinity_seconds = 600;
  sticky.masquerade = true;
  apply({sticky});
  std::vector<int> chosen;
  const auto reached = [&](int client) { return reach(client, "172.30.0.1", 30'080); };
  for (int client : {0, 1, 2})
    chosen.push_back(reached(client));
  for (int i = 0; i < 50 && reached(3) != 4; i++)  // until it is remembered at the other node
    ASSERT_TRUE(
        run("nft delete element ip coracle clients "
            "'{ 172.30.0.9 . 0.0.0.0 . tcp . 30080 }'"));
  sticky.inside = sticky.backends;
  sticky.backends = backends({1});
  sticky.masquerade = false;
  apply({sticky});
  EXPECT_EQ(reached(3), 1) << "answers of the other node would not come back here";
  for (int i = 0; i < 10; i++)
    EXPECT_EQ(reached(i % 3), chosen[static_cast<size_t>(i % 3)]);
}

TEST_P(TwoNodesTest, InsideUdpFlowsStayWithTheirBackends) {
  ruleset_.pod_link = "cni-test";
  VirtualService udp = service("172.30.0.1", {}, Transport::kUdp);
  udp.inside = backends({1, 2});
  apply({udp});
  const Fd fd = socket_in(0, SOCK_DGRAM);  // one socket, so one flow
  ASSERT_EQ(connect(fd, "172.30.0.1", 80), 0);
  const auto send = [&] {
    EXPECT_EQ(::send(fd.get(), "x", 1, 0), 1);
    return udp_receiver();
  };
  const int first = send();
  EXPECT_GT(first, 0);
  for (int i = 0; i < 10; i++) {
    apply({udp, service("10.43.0.1", {i % 3}, Transport::kUdp)});
    EXPECT_EQ(send(), first);
  }
  udp.inside = backends({3 - first});
  apply({udp});
  EXPECT_EQ(send(), 3 - first);
}

}  // namespace
}  // namespace coracle::port_linux
