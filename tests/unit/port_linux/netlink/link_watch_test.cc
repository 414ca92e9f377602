// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/link_watch.h"

#include "tests/unit/port_linux/host.h"
#include "tests/unit/port_linux/linux_port.h"

namespace coracle::port_linux {
namespace {

class LinkWatchTest : public HostTest, protected LinkEvents {
 protected:
  void on_links_changed() override { ++told_; }
  void SetUp() override {
    HostTest::SetUp();
    if (IsSkipped()) return;
    // IPv6 would report its link-local addresses a second later.
    ASSERT_TRUE(run_shell("echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6"));
    ASSERT_TRUE(
        run_shell("echo 0 > /proc/sys/net/ipv4/ip_forward; ip link add here up type bridge"));
    ASSERT_TRUE(port_.machine.watch_links(*this));
    // Notifications of nftables begin with our first table.
    ASSERT_TRUE(port_.machine.packet_filter().apply(
        {*parse_cidr("10.45.0.0/16"), *parse_cidr("10.42.0.0/16"), {}, "here"}));
    EXPECT_TRUE(is_told()) << "of what was before";
  }
  bool is_told(Duration limit = seconds(20)) {
    told_ = 0;
    return port_.run_until([&] { return told_ > 0; }, limit);
  }
  void settle() {
    while (is_told(milliseconds(700))) {
    }
  }

  LinuxPort port_;
  int told_ = 0;
};

TEST_F(LinkWatchTest, TellsOfEachKindOfChangeButNotOfOurOwnRules) {
  settle();
  for (const char* change : {"ip addr add 192.0.2.1/24 dev here",
                             "echo 1 > /proc/sys/net/ipv4/ip_forward", "nft add table ip other"}) {
    ASSERT_TRUE(run_shell(change));
    EXPECT_TRUE(is_told()) << change;
  }
  ASSERT_TRUE(port_.machine.packet_filter().apply(
      {*parse_cidr("10.43.0.0/16"), *parse_cidr("10.42.0.0/16"), {}, "here"}));
  EXPECT_FALSE(is_told(milliseconds(700)));
}

TEST_F(LinkWatchTest, GoesOnAfterItsSocketsOverflowed) {
  ASSERT_TRUE(
      run_shell("seq 0 2999 | awk '{print \"route add 10.9.\" int($1 / 250) \".\" $1 % 250 \" dev "
                "here\"}' | ip -batch -"));
  ASSERT_TRUE(
      run_shell("(echo add table ip big; seq 9000 | sed 's/^/add chain ip big c/') | nft -f -"));
  EXPECT_TRUE(is_told());
  settle();
  for (const char* change : {"ip addr add 192.0.2.1/24 dev here", "nft add table ip other"}) {
    ASSERT_TRUE(run_shell(change));
    EXPECT_TRUE(is_told()) << change;
  }
}

}  // namespace
}  // namespace coracle::port_linux
