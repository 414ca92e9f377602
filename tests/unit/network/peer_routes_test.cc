// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/peer_routes.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/log.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::node {
namespace {

class PeerRoutesTest : public ::testing::Test {
 protected:
  void put(std::string_view name, std::string_view pods, std::string_view ip) {
    cluster_.put(api::kNode,
                 join({"metadata: {name: ", name, "}\nspec: {podCIDR: ", pods,
                       "}\nstatus: {addresses: [{type: InternalIP, address: ", ip, "}]}"}));
    world_.run_for(seconds(1));
  }
  using Routes = std::map<std::string, std::string>;

  port_sim::World world_{5};
  FakeCluster cluster_{world_.machine().clock()};
  FakeLinks links_;
  PeerRoutes routes_{cluster_, world_.machine().clock(), links_, "gw-1",
                     *parse_networks("10.42.0.0/16,fd42::/48")};
};

TEST_F(PeerRoutesTest, LeadToThePodsOfOtherNodes) {
  routes_.start();
  put("gw-1", "10.42.1.0/24", "192.0.2.1");
  put("gw-2", "10.42.2.0/24", "192.0.2.2");
  EXPECT_EQ(links_.routes, (Routes{{"10.42.2.0/24", "192.0.2.2"}}));
  put("gw-2", "10.42.2.0/24", "192.0.2.3");
  EXPECT_EQ(links_.routes, (Routes{{"10.42.2.0/24", "192.0.2.3"}}));
  cluster_.remove(api::kNode, {}, "gw-2", 0);
  world_.run_for(seconds(1));
  EXPECT_TRUE(links_.routes.empty());
}

TEST_F(PeerRoutesTest, LeadToPodsOfEitherFamilyByItsOwnAddress) {
  const auto put_both = [&](std::string_view part, std::string_view first, std::string_view then) {
    cluster_.put(api::kNode,
                 join({"metadata: {name: gw-2}\nspec: {podCIDR: 10.42.2.0/24, podCIDRs: "
                       "[10.42.2.0/24, \"",
                       part, "\"]}\nstatus: {addresses: [{type: InternalIP, address: \"", first,
                       "\"}, {type: InternalIP, address: \"", then, "\"}]}"}));
    world_.run_for(seconds(1));
  };
  const Routes four{{"10.42.2.0/24", "192.0.2.2"}};
  routes_.start();
  put_both("fd42:0:0:2::/64", "192.0.2.2", "2001:db8::2");
  EXPECT_EQ(links_.routes,
            (Routes{{"10.42.2.0/24", "192.0.2.2"}, {"fd42:0:0:2::/64", "2001:db8::2"}}));
  put_both("fd42:0:0:2::/64", "2001:db8::3", "192.0.2.2");
  EXPECT_EQ(links_.routes,
            (Routes{{"10.42.2.0/24", "192.0.2.2"}, {"fd42:0:0:2::/64", "2001:db8::3"}}));
  for (const char* nowhere : {"::1", "fe80::2", "192.0.2.4"}) {
    put_both("fd42:0:0:2::/64", "192.0.2.2", nowhere);
    EXPECT_EQ(links_.routes, four) << nowhere;
  }
  for (const char* foreign : {"::/0", "fd42::/32", "2001:db8::/64", "10.42.3.0/24"}) {
    put_both(foreign, "192.0.2.2", "2001:db8::2");
    EXPECT_EQ(links_.routes, four) << foreign;
  }
}

// As long as a node has no IPv6 address itself, the addresses of others are out of its reach.
TEST_F(PeerRoutesTest, AreTriedAgainWithoutAWord) {
  static int lines = 0;
  set_log_sink([](Level, std::string_view) { ++lines; });
  links_.far_away = "192.0.2.2";
  routes_.start();
  put("gw-2", "10.42.2.0/24", "192.0.2.2");
  for (int i = 0; i < 3; ++i) {
    routes_.look();
    world_.run_for(seconds(1));
  }
  EXPECT_EQ(lines, 1);
  links_.far_away.clear();
  routes_.look();
  world_.run_for(seconds(1));
  EXPECT_EQ(links_.routes, (Routes{{"10.42.2.0/24", "192.0.2.2"}}));
}

TEST_F(PeerRoutesTest, ComeBackAfterTheirLink) {
  routes_.start();
  put("gw-2", "10.42.2.0/24", "192.0.2.2");
  links_.routes.clear();  // ip link set eth0 down; ip link set eth0 up
  routes_.look();
  world_.run_for(seconds(1));
  EXPECT_EQ(links_.routes, (Routes{{"10.42.2.0/24", "192.0.2.2"}}));
}

// A node says itself where its pods are: it must not draw other traffic to it.
TEST_F(PeerRoutesTest, LeadNowhereElse) {
  routes_.start();
  put("gw-2", "0.0.0.0/0", "192.0.2.2");
  put("gw-3", "10.0.0.0/8", "192.0.2.3");
  put("gw-4", "192.0.2.0/24", "192.0.2.4");
  EXPECT_TRUE(links_.routes.empty());
}

}  // namespace
}  // namespace coracle::node
