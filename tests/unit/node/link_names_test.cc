// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "network/api/links.h"
#include "network/node/links/connman.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::node {
namespace {

TEST(PodLinkNames, AnExistingLinkKeepsItsNameUntilItIsRemoved) {
  FakeLinks links;
  const std::string of_b = PodLinkNames("coracle0", true).name_of("b");
  EXPECT_TRUE(of_b.starts_with("vb-"));
  links.links = {{of_b, ""}, {"veth9eb7abc", ""}};
  EXPECT_EQ(list_pod_links(links, "coracle0")->size(), 1u);
  EXPECT_TRUE(list_pod_links(links, "other0")->empty());
  PodLinkNames names("coracle0", false);
  names.adopt(*list_pod_links(links, "coracle0"));
  EXPECT_EQ(names.name_of("b"), of_b);
  EXPECT_EQ(names.release("b"), of_b);
  EXPECT_TRUE(names.name_of("b").starts_with("veth"));
  EXPECT_EQ(names.name_of("b").size(), 15u);
}

TEST(PodLinkNames, ConnmanCountsUnlessItIsUnusedOrIgnoresVeth) {
  port_sim::World world{1};
  port::Disk& disk = world.machine().disk();
  const auto takes_with = [&](const std::string& path, std::string_view text) {
    EXPECT_TRUE(disk.make_directories(path.substr(0, path.rfind('/')), 0755));
    EXPECT_TRUE(disk.write_file(path, text, 0644));
    return connman_takes_veth_links(disk);
  };
  EXPECT_TRUE(takes_with("/etc/connman/main.conf", "# NetworkInterfaceBlacklist=veth\n"));
  EXPECT_FALSE(takes_with("/proc/7/comm", "systemd-network\n"));
  EXPECT_TRUE(takes_with("/proc/8/comm", "connmand\n"));
  EXPECT_TRUE(takes_with("/etc/connman/main.conf", "NetworkInterfaceBlacklist=ve-,vb-,"));
  EXPECT_FALSE(takes_with("/etc/connman/main.conf", "NetworkInterfaceBlacklist = ifb,veth\r\n"));
}

}  // namespace
}  // namespace coracle::node
