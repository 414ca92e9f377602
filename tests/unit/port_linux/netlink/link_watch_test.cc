// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/link_watch.h"

#include "tests/unit/port_linux/host.h"
#include "tests/unit/port_linux/linux_port.h"

namespace coracle::port_linux {
namespace {

class LinkWatchTest : public HostTest, protected LinkEvents {
 protected:
  void on_links_changed() override { ++told_; }
  bool is_told(int times) {
    return port_.run_until([&] { return told_ == times; }, seconds(5));
  }

  LinuxPort port_;
  int told_ = 0;
};

TEST_F(LinkWatchTest, TellsOnceOfManyChanges) {
  ASSERT_TRUE(port_.machine.watch_links(*this));
  EXPECT_TRUE(is_told(1)) << "of what was before";
  int times = 1;
  for (const char* change :
       {"ip link add here type veth peer there; ip link set here up; ip link set there up",
        "ip addr add 192.0.2.1/24 dev here", "ip route add 198.51.100.0/24 via 192.0.2.2"}) {
    ASSERT_TRUE(run_shell(change));
    EXPECT_TRUE(is_told(++times)) << change;
  }
  EXPECT_FALSE(port_.run_until([&] { return told_ != times; }, seconds(2))) << "nothing changed";
}

}  // namespace
}  // namespace coracle::port_linux
