// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/node_address.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "network/api/links.h"
#include "port/sim/world.h"
#include "tests/unit/network/fake_client.h"
#include "tests/unit/node/fakes.h"

namespace coracle {
namespace {

port::HostAddress held(const char* link, const char* address, bool has_default_route = false) {
  return {link, *parse_cidr(address), has_default_route};
}

// A daemon named gw5 that starts again whenever its watch asks for it.
class NodeAddressTest : public ::testing::Test {
 protected:
  NodeAddressTest() {
    config_.data_dir = "/data";
    config_.bridge = "coracle0";
    EXPECT_TRUE(machine_.disk().make_directories("/data", 0700));
    subscription_ += cluster_.subscribe({this, &NodeAddressTest::on_change});
  }
  std::string boot(std::vector<port::HostAddress> addresses) {
    links_.of_host = std::move(addresses);
    start();
    return current_.address.text();
  }
  std::string change(std::vector<port::HostAddress> addresses, Duration wait = seconds(1)) {
    links_.of_host = std::move(addresses);
    watch_->check();
    return after(wait);
  }
  std::string after(Duration wait) {
    world_.run_for(wait);
    if (std::exchange(has_changed_, false)) start();
    EXPECT_FALSE(has_changed_) << "a start must choose what the watch wanted";
    return current_.address.text();
  }
  void add_node(const char* name, const char* address) {
    cluster_.put(api::kNode, join({R"({"metadata":{"name":")", name,
                                   R"("},"status":{"addresses":[{"type":"InternalIP","address":")",
                                   address, R"("}]}})"}));
  }

  void describe(const std::string& link, const char* file, const char* text) {
    EXPECT_TRUE(machine_.disk().make_directories("/sys/class/net/" + link + "/device", 0755));
    EXPECT_TRUE(machine_.disk().write_file("/sys/class/net/" + link + file, text, 0644));
  }

  port_sim::SimQueue& save_queue() { return machine_.queues().queue(port::QueueName::kNodeState); }

  const port::HostAddress lan_ = held("eth0", "192.0.2.5/24");
  const port::HostAddress router_ = held("eth1", "198.51.100.9/24", true);
  const port::HostAddress modem_ = held("wwan0", "10.7.7.7/8", true);
  Config config_;

 private:
  void start() {
    current_ = choose_node_address(config_, machine_.disk(), links_.of_host);
    watch_.emplace(AddressWatch::Context{config_, machine_.clock(), machine_.disk(),
                                         machine_.queues().queue(port::QueueName::kNodeState),
                                         links_, cluster_.state()},
                   "gw5", current_, [this] { has_changed_ = true; });
    watch_->check();
  }
  void on_change(const api::Change& change) {
    if (watch_) watch_->observe(change);
  }

  port_sim::World world_{3};
  port_sim::Machine& machine_ = world_.machine();
  node::FakeLinks links_;
  proxy::FakeClient cluster_;
  NodeAddress current_;
  std::optional<AddressWatch> watch_;
  bool has_changed_ = false;
  Handle subscription_;
};

TEST_F(NodeAddressTest, AModemIsKnownByItsNameTypeOrDriver) {
  describe("lte", "/uevent", "DEVTYPE=wwan\nINTERFACE=lte\n");
  describe("enx1", "/device/uevent", "DEVTYPE=usb_interface\nDRIVER=rndis_host\n");
  describe("enx2", "/device/uevent", "DRIVER=cdc_ether\n");
  describe("enx2", "/address", "02:00:5e:00:53:01\n");
  for (const char* modem : {"usb0", "lte", "enx1", "enx2"})
    EXPECT_EQ(boot({held(modem, "198.51.100.9/24", true), lan_}), "192.0.2.5") << modem;
  describe("enx2", "/address", "00:00:5e:00:53:01\n");
  describe("usb0", "/uevent", "DEVTYPE=gadget\n");
  for (const char* other : {"usb0", "enx2"})
    EXPECT_EQ(boot({held(other, "198.51.100.9/24", true), lan_}), "198.51.100.9") << other;
}

TEST_F(NodeAddressTest, AnAddressOnTheLinkOfAPodIsNeverChosen) {
  const std::string link = node::PodLinkNames("coracle0", false).name_of("a");
  EXPECT_EQ(boot({held(link.c_str(), "169.254.7.7/16", true)}), "127.0.0.1");
}

TEST_F(NodeAddressTest, FollowsALeaseThatComesLateChangesAndEnds) {
  EXPECT_EQ(boot({held("coracle0", "10.42.0.1/24"), held("lo", "127.0.0.1/8")}), "127.0.0.1");
  EXPECT_EQ(change({held("docker0", "172.17.0.1/16")}), "172.17.0.1");
  EXPECT_EQ(change({held("docker0", "172.17.0.1/16"), lan_}), "192.0.2.5");
  EXPECT_EQ(change({held("eth0", "192.0.2.6/24")}), "192.0.2.6");
  EXPECT_EQ(change({}, seconds(9)), "192.0.2.6");
  EXPECT_EQ(after(seconds(2)), "127.0.0.1");
}

TEST_F(NodeAddressTest, AloneItPrefersTheDefaultRouteButNoModem) {
  EXPECT_EQ(boot({modem_, lan_}), "192.0.2.5");
  EXPECT_EQ(boot({router_, lan_}), "198.51.100.9");
  EXPECT_EQ(change({held("eth0", "192.0.2.5/24", true), held("eth1", "198.51.100.9/24")}),
            "198.51.100.9")
      << "the default route fails over";
}

TEST_F(NodeAddressTest, PrefersTheLinkOfItsPeersAndRemembersIt) {
  EXPECT_EQ(boot({router_, lan_}), "198.51.100.9");
  add_node("gw1", "192.0.2.1");
  EXPECT_EQ(after(seconds(1)), "192.0.2.5");
  EXPECT_EQ(boot({router_, lan_}), "192.0.2.5");
  for (int flap = 0; flap < 5; ++flap) {
    EXPECT_EQ(change({router_}, seconds(8)), "192.0.2.5");
    EXPECT_EQ(change({router_, lan_}), "192.0.2.5");
  }
  EXPECT_EQ(change({router_}, seconds(11)), "198.51.100.9");
  EXPECT_EQ(change({router_, held("eth0", "203.0.113.5/24")}), "203.0.113.5") << "renumbered";
}

TEST_F(NodeAddressTest, OfTwoNodesOnTwoNetworksTheEarlierNameWaits) {
  boot({router_, lan_});
  add_node("gw9", "192.0.2.9");
  EXPECT_EQ(after(seconds(5)), "198.51.100.9");
  add_node("gw9", "198.51.100.10");
  EXPECT_EQ(after(seconds(20)), "198.51.100.9");
  add_node("gw9", "192.0.2.9");
  EXPECT_EQ(after(seconds(11)), "192.0.2.5");
}

TEST_F(NodeAddressTest, MovesOnlyOnceTheNewAddressIsSaved) {
  port_sim::SimQueue& saves = save_queue();
  EXPECT_EQ(boot({router_, lan_}), "198.51.100.9");
  saves.set_hanging(true);
  add_node("gw1", "192.0.2.1");
  EXPECT_EQ(after(seconds(30)), "198.51.100.9");
  saves.set_hanging(false);
  EXPECT_EQ(after(seconds(1)), "192.0.2.5");
}

TEST_F(NodeAddressTest, JoinsWithTheAddressThatReachesTheServer) {
  config_.join = "https://192.0.2.1:6443";
  EXPECT_EQ(boot({router_, held("eth0", "203.0.113.5/24"), lan_}), "192.0.2.5");
  config_.join = "172.16.0.1";
  EXPECT_EQ(boot({modem_, lan_}), "10.7.7.7");
  port::HostAddress tunnel = held("wg0", "172.17.9.9/32");
  tunnel.routes = {*parse_cidr("172.16.0.0/24")};
  EXPECT_EQ(boot({modem_, lan_, tunnel}), "172.17.9.9");
}

TEST_F(NodeAddressTest, NodeInterfaceAdmitsNoOther) {
  config_.node_interface = "eth1";
  add_node("gw1", "192.0.2.1");
  EXPECT_EQ(boot({lan_}), "127.0.0.1");
  EXPECT_EQ(change({router_, lan_}, seconds(30)), "198.51.100.9");
}

TEST_F(NodeAddressTest, ChoosesTheSameIpv6AddressInAnyOrder) {
  config_.cluster_cidr = "fd42::/48";
  const port::HostAddress global = held("eth0", "2001:db8::5/64", true);
  const port::HostAddress local = held("eth0", "fd30::5/64", true);
  const port::HostAddress leased = held("eth0", "fd30::77/128", true);
  EXPECT_EQ(boot({router_}), "::1");
  EXPECT_EQ(boot({router_, global, leased, local}), "fd30::5");
  EXPECT_EQ(boot({local, leased, global}), "fd30::5");
  config_.join = "https://[2001:db8:1::1]:6443";
  EXPECT_EQ(boot({local, global}), "2001:db8::5");
  EXPECT_EQ(change({local, held("eth0", "2001:db8:2::5/64", true)}), "2001:db8:2::5");
}

}  // namespace
}  // namespace coracle
