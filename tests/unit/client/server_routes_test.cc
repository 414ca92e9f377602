// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/server_routes.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/ip.h"

namespace coracle::client {
namespace {

// Three servers, of which the last is not ready.
std::vector<api::ServerAddress> listed_servers(std::string_view forwards) {
  json::Tree tree;
  const std::string text =
      join({R"({"metadata":{"annotations":{"coracle.io/forwarded-servers":")", forwards,
            R"(","coracle.io/servers":"10.0.0.1,10.0.0.2,10.0.0.3"}},"ports":[{"port":6}],)",
            R"("endpoints":[{"addresses":["10.0.0.1"]},{"addresses":["10.0.0.2"]}]})"});
  return api::server_addresses(*tree.parse(text));
}

struct ServerRoutesTest : ::testing::Test {
  ServerRoutesTest() { routes.on_servers(servers); }
  std::string preferred() const {
    const DialOrder order = routes.dial_order();
    std::string text;
    for (size_t i = 0; i < order.preferred; ++i)
      text += host_and_port(order.servers[i].host, order.servers[i].port) + " ";
    return text;
  }
  std::vector<api::ServerAddress> servers =
      listed_servers("10.0.0.1=192.0.2.9:1,10.0.0.2=192.0.2.9:2,10.0.0.3=192.0.2.9:3");
  ServerRoutes routes;
};

TEST_F(ServerRoutesTest, AnInsideAgentKeepsTheForwardsForLast) {
  routes.on_connected({"10.0.0.3", 6});
  EXPECT_FALSE(routes.next_probe());
  EXPECT_EQ(preferred(), "10.0.0.1:6 10.0.0.2:6 10.0.0.3:6 ");
  EXPECT_EQ(routes.dial_order().servers.size(), 6u);
  servers.pop_back();
  routes.on_servers(servers);
  EXPECT_EQ(routes.forwarded(), "");
}

TEST_F(ServerRoutesTest, AnOutsideAgentTriesEachReadyServerOnce) {
  routes.on_connected({"192.0.2.9", 2});
  EXPECT_EQ(preferred(), "192.0.2.9:2 192.0.2.9:1 192.0.2.9:3 ");
  EXPECT_EQ(routes.next_probe()->host, "10.0.0.1");
  EXPECT_EQ(routes.next_probe()->host, "10.0.0.2");
  routes.on_servers(servers);
  EXPECT_FALSE(routes.next_probe());
  routes.on_probe_succeeded();
  EXPECT_EQ(routes.forwarded(), "");
}

TEST_F(ServerRoutesTest, AServerWithAPublicAddressSaysNothingAboutTheSide) {
  routes.on_servers(listed_servers("10.0.0.1=10.0.0.1:6,10.0.0.2=192.0.2.9:2"));
  routes.on_connected({"10.0.0.1", 6});
  EXPECT_EQ(preferred(), "10.0.0.1:6 192.0.2.9:2 ");
  EXPECT_EQ(routes.next_probe()->host, "10.0.0.2");
}

TEST_F(ServerRoutesTest, PodsGetTheAdvertisedForwardsOnlyIfOneOfThemWorks) {
  using Texts = std::vector<std::string>;
  EXPECT_EQ(api::forwarded_backends(servers, "192.0.2.9:3"), (Texts{"192.0.2.9:1", "192.0.2.9:2"}));
  EXPECT_EQ(api::forwarded_backends(servers, "192.0.2.77:1"), Texts{"192.0.2.77:1"});
}

TEST_F(ServerRoutesTest, MalformedForwardsAreLeftOut) {
  EXPECT_EQ(listed_servers("=,10.0.0.1=,10.0.0.2=name:1,10.0.0.3=192.0.2.9,10.0.0.4=192.0.2.9:4"),
            listed_servers(""));
}

}  // namespace
}  // namespace coracle::client
