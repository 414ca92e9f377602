// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/forwarding.h"

#include "port/linux/netlink/sysctl.h"
#include "tests/unit/port_linux/nft/packet_filter_fixture.h"

namespace coracle::port_linux {
namespace {

// The node is a gateway between the machines 3, on its LAN, and 4, on its field network.
class ForwardingTest : public PacketFilterTest {
 protected:
  void SetUp() override {
    PacketFilterTest::SetUp();
    if (IsSkipped()) return;
    ASSERT_TRUE(run_shell("echo 0 > /proc/sys/net/ipv4/ip_forward"));
    for (const std::string net : {"172.30.0", "172.31.0"})
      ASSERT_TRUE(run(inside(add_machine_outside(net), "ip route add default via " + net + ".1")));
    field_server_ = listening(4, SOCK_STREAM);
  }
  void TearDown() override {
    static_cast<void>(std::remove(plan_.state_file.c_str()));
    PacketFilterTest::TearDown();
  }
  bool reaches_field(int from) {
    return connect(socket_in(from, SOCK_STREAM), "172.31.0.9", 8080, from == 3 ? 300 : 5000) == 0;
  }

  NftSession session_;
  NftForwarding forwarding_{session_};
  const port::ForwardingPlan plan_{
      {"cni-test"}, false, ::testing::TempDir() + "forwarding-" + std::to_string(::getpid())};
  Fd field_server_;
};

TEST_P(ForwardingTest, OnlyPodsAreForwardedUnlessTheHostRoutes) {
  const Result<port::ClosedLinks> closed = forwarding_.apply(plan_);
  ASSERT_TRUE(closed) << closed.error().message;
  EXPECT_EQ(closed->ip4, (std::vector<std::string>{"up172.30.0", "up172.31.0"}));
  ASSERT_TRUE(links_.ensure_bridge("cni-test", {cidr("10.42.0.1/24")}));
  EXPECT_TRUE(reaches_field(0));
  EXPECT_FALSE(reaches_field(3));

  ASSERT_TRUE(run_shell("echo 1 > /proc/sys/net/ipv4/ip_forward"));  // as Docker or a VPN does
  EXPECT_TRUE(forwarding_.apply(plan_)->ip4.empty());
  EXPECT_EQ(connect(socket_in(3, SOCK_STREAM), "172.31.0.9", 8080, 5000), 0);
}

TEST_P(ForwardingTest, StoppingLeavesTheHostAsItWas) {
  ASSERT_TRUE(forwarding_.apply(plan_));
  ASSERT_TRUE(forwarding_.restore(plan_.state_file));
  EXPECT_EQ(*read_sysctl("ipv4/conf/up172.30.0/forwarding"), "0");
  EXPECT_FALSE(reaches_field(3));
  EXPECT_FALSE(run_shell("nft list table ip coracle_forward 2> /dev/null"));
}

INSTANTIATE_TEST_SUITE_P(Of, ForwardingTest, ::testing::Values(4));

}  // namespace
}  // namespace coracle::port_linux
