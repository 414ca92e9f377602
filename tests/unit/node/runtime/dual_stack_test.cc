// SPDX-License-Identifier: GPL-2.0-or-later
// An agent whose pods have an address of each family.
#include "base/bytes.h"
#include "node/api/downward.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class DualStackTest : public AgentTest {
 protected:
  DualStackTest() { use_both(); }
  void use_both() {
    pods_ = *parse_networks("10.42.3.0/24,fd42:0:0:3::/64");
    links_.of_host = {{"eth0", *parse_cidr("192.168.7.2/24")},
                      {"coracle0", *parse_cidr("fd42:0:0:3::1/64")},
                      {"eth0", *parse_cidr("2001:db8::2/64")},
                      {"eth0", *parse_cidr("2001:db8::3/64")}};
  }
  std::string ips(std::string_view list) {
    std::string all;
    for (const json::Node each : status()[list])
      all += std::string(each["ip"].string()) + " ";
    return all;
  }
  // "10.42.3.0/24 fd42:0:0:3::/64 at 192.168.7.2 2001:db8::2 gw-1 "
  std::string node() {
    json::Tree tree;
    const json::Node root = cluster_.state().get(api::kNode, "", "gw-1")->parse(tree);
    std::string all;
    for (const json::Node each : root["spec"]["podCIDRs"])
      all += std::string(each.string()) + " ";
    all += "at ";
    for (const json::Node each : root["status"]["addresses"])
      all += std::string(each["address"].string()) + " ";
    return all;
  }
};

TEST_F(DualStackTest, PodsHaveTheSameHostPartInEitherNetwork) {
  run_web();
  EXPECT_EQ(links_.bridge, "10.42.3.1/24 fd42:0:0:3::1/64 ");
  EXPECT_EQ(links_.links.begin()->second,
            "10.42.3.2/24 via 10.42.3.1 fd42:0:0:3::2/64 via fd42:0:0:3::1 ");
  EXPECT_EQ(status()["podIP"].string(), "10.42.3.2");
  EXPECT_EQ(status()["hostIP"].string(), "192.168.7.2");
  EXPECT_EQ(ips("podIPs"), "10.42.3.2 fd42:0:0:3::2 ");
  EXPECT_EQ(ips("hostIPs"), "192.168.7.2 2001:db8::2 ");
  EXPECT_EQ(node(), "10.42.3.0/24 fd42:0:0:3::/64 at 192.168.7.2 2001:db8::2 gw-1 ");
  port::Disk& disk = machine_.disk();
  const std::string uid(cluster_.state().get(api::kPod, "default", "web")->uid());
  const std::string hosts = *disk.read_file(join({"/data/pods/", uid, "/etc/hosts"}));
  EXPECT_NE(hosts.find("\nfd42:0:0:3::2\tweb\n"), std::string::npos) << hosts;
}

TEST_F(DualStackTest, PodsLearnOfOneAddressOrOfAll) {
  const Place place{"gw-1", "192.168.7.2,2001:db8::2", "10.42.3.2,fd42::2", 0, 0};
  EXPECT_EQ(*field_value({}, "status.podIP", place), "10.42.3.2");
  EXPECT_EQ(*field_value({}, "status.podIPs", place), "10.42.3.2,fd42::2");
  EXPECT_EQ(*field_value({}, "status.hostIP", place), "192.168.7.2");
  EXPECT_EQ(*field_value({}, "status.hostIPs", place), "192.168.7.2,2001:db8::2");
}

TEST_F(DualStackTest, PodsOfTheHostHaveItsAddresses) {
  start();
  load_busybox();
  cluster_.put(api::kPod, join({kWeb, "  hostNetwork: true\n"}));
  settle();
  EXPECT_EQ(ips("podIPs"), "192.168.7.2 2001:db8::2 ");
}

// They keep what they have until they start anew.
TEST_F(DualStackTest, PodsFromBeforeAreToldAsTheyAre) {
  pods_ = *parse_networks("10.42.3.0/24");
  run_web();
  EXPECT_EQ(ips("podIPs"), "10.42.3.2 ");
  EXPECT_EQ(ips("hostIPs"), "192.168.7.2 ") << "one family, one address";
  stop_agent();
  use_both();
  start();
  run(seconds(6));
  EXPECT_EQ(ips("podIPs"), "10.42.3.2 ");
  sandboxes_.lose(sandboxes_.shims.begin()->first);
  run(seconds(2));
  EXPECT_EQ(ips("podIPs"), "10.42.3.2 fd42:0:0:3::2 ");
  stop_agent();
  start();
  run(seconds(6));
  EXPECT_EQ(ips("podIPs"), "10.42.3.2 fd42:0:0:3::2 ") << "adopted";
}

TEST_F(DualStackTest, AddressesOfTheNodeComeAndGo) {
  links_.of_host.resize(2);
  run_web();
  EXPECT_EQ(ips("hostIPs"), "192.168.7.2 ");
  links_.of_host.push_back({"eth0", *parse_cidr("2001:db8::2/64")});
  run(seconds(11));
  EXPECT_EQ(node(), "10.42.3.0/24 fd42:0:0:3::/64 at 192.168.7.2 2001:db8::2 gw-1 ");
  EXPECT_EQ(ips("hostIPs"), "192.168.7.2 2001:db8::2 ");
  links_.of_host.insert(links_.of_host.begin(), {"eth0", *parse_cidr("2001:db8::9/64")});
  run(seconds(11));
  EXPECT_EQ(ips("hostIPs"), "192.168.7.2 2001:db8::2 ") << "it is still there";
  links_.of_host.pop_back();
  run(seconds(11));
  EXPECT_EQ(ips("hostIPs"), "192.168.7.2 2001:db8::9 ");
}

}  // namespace
}  // namespace coracle::node
