// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/links.h"

#include "port/linux/machine.h"
#include "port/linux/sandbox/host_namespaces.h"
#include "tests/unit/port_linux/host.h"

namespace coracle::port_linux {
namespace {

class LinksTest : public FamilyTest {
 protected:
  Result<> ensure_bridge() { return links_.ensure_bridge("cni-test", {cidr("10.42.0.1/24")}); }
  port::PodLink pod_link(pid_t pod, const char* name, const char* address) {
    return {port::network_namespace_of(pod), name, "cni-test", {{cidr(address), ip("10.42.0.1")}}};
  }
  RouteLinks links_;
};
INSTANTIATE_TEST_SUITE_P(Of, LinksTest, ::testing::Values(4, 6), family_name);

TEST_P(LinksTest, PodsReachTheGatewayAndEachOther) {
  ASSERT_TRUE(ensure_bridge());
  const pid_t a = new_pod();
  const pid_t b = new_pod();
  auto connected = links_.connect_pod(pod_link(a, "cor-a", "10.42.0.5/24"));
  ASSERT_TRUE(connected) << connected.error().message;
  ASSERT_TRUE(links_.connect_pod(pod_link(b, "cor-b", "10.42.0.6/24")));
  EXPECT_TRUE(run(inside(a, ping_once("10.42.0.1"))));
  EXPECT_TRUE(run(inside(a, ping_once("10.42.0.6"))));
  EXPECT_TRUE(run(ping_once("10.42.0.6")));
  EXPECT_TRUE(run(inside(a, ping_once("127.0.0.1")))) << "lo is up";
  EXPECT_TRUE(run("bridge -d link show dev cor-a | grep -q 'hairpin on'"));
  EXPECT_EQ(*links_.links_with_prefix("cor-"), (std::vector<std::string>{"cor-a", "cor-b"}));
}

TEST_P(LinksTest, EverythingMayBeAskedTwice) {
  const pid_t pod = new_pod();
  for (int i = 0; i < 2; i++) {
    ASSERT_TRUE(ensure_bridge());
    auto connected = links_.connect_pod(pod_link(pod, "cor-a", "10.42.0.5/24"));
    ASSERT_TRUE(connected) << connected.error().message;
    ASSERT_TRUE(links_.ensure_route(cidr("10.43.0.0/16"), "cni-test"));
  }
  EXPECT_TRUE(run(inside(pod, ping_once("10.42.0.1"))));
  EXPECT_TRUE(run("ip route show 10.43.0.0/16 | grep -q 'dev cni-test'"));
  for (int i = 0; i < 2; i++) {
    EXPECT_TRUE(links_.remove_route(cidr("10.43.0.0/16")));
    EXPECT_TRUE(links_.remove_link("cor-a"));
    EXPECT_TRUE(links_.remove_link("cni-test"));
  }
  EXPECT_TRUE(links_.links_with_prefix("c")->empty());
  EXPECT_FALSE(run("ip route | grep -q 10.43.0.0"));
}

TEST_P(LinksTest, StaleLinkOfAnEarlierPodIsReplaced) {
  ASSERT_TRUE(ensure_bridge());
  const pid_t old = new_pod();
  const pid_t fresh = new_pod();
  ASSERT_TRUE(links_.connect_pod(pod_link(old, "cor-a", "10.42.0.5/24")));
  ASSERT_TRUE(links_.connect_pod(pod_link(fresh, "cor-a", "10.42.0.6/24")));
  EXPECT_TRUE(run(inside(fresh, ping_once("10.42.0.1"))));
}

TEST_P(LinksTest, ErrorsNameWhatIsMissing) {
  const auto no_bridge = links_.connect_pod(pod_link(new_pod(), "cor-a", "10.42.0.5/24"));
  ASSERT_FALSE(no_bridge);
  EXPECT_EQ(no_bridge.error().message, "no such interface: cni-test");
  ASSERT_TRUE(ensure_bridge());
  EXPECT_FALSE(links_.connect_pod(pod_link(99999999, "cor-a", "10.42.0.5/24")));
  EXPECT_FALSE(links_.connect_pod(pod_link(new_pod(), "a-name-that-is-too-long", "10.42.0.5/24")));
  EXPECT_FALSE(links_.ensure_route(cidr("10.43.0.0/16"), "nowhere"));
}

// The kernel tells long lists in parts, and says so when they changed in between.
TEST_P(LinksTest, OthersMayComeAndGoMeanwhile) {
  const std::vector<Cidr> address{cidr("10.42.0.1/24")};
  for (int i = 0; i < 80; i++)
    ASSERT_TRUE(links_.ensure_bridge("stay-" + std::to_string(i), address));
  const pid_t other = ::fork();
  if (other == 0) {
    for (;;) {
      static_cast<void>(links_.ensure_bridge("passing", address));
      static_cast<void>(links_.remove_link("passing"));
    }
  }
  for (int i = 0; i < 200; i++) {
    const auto found = links_.links_with_prefix("stay-");
    EXPECT_TRUE(found) << i << ": " << found.error().message;
    if (!found) break;
    EXPECT_EQ(found->size(), 80u);
  }
  ::kill(other, SIGKILL);
  ::waitpid(other, nullptr, 0);
}

TEST_P(LinksTest, RoutesLeadByWayOfNeighbours) {
  ASSERT_TRUE(ensure_bridge());
  ASSERT_TRUE(links_.connect_pod(pod_link(new_pod(), "cor-a", "10.42.0.5/24")));
  const Cidr pods = cidr("10.42.7.0/24");
  for (const char* gateway : {"10.42.0.5", "10.42.0.6", "10.42.0.6"})
    ASSERT_TRUE(links_.ensure_route_via(pods, ip(gateway))) << gateway;
  EXPECT_TRUE(run("test \"$(ip route show 10.42.7.0/24 | grep -c via)\" = 1"));
  EXPECT_TRUE(run("ip route show 10.42.7.0/24 | grep -q 'via 10.42.0.6'"));
  EXPECT_EQ(*links_.routes_via_gateways(), std::vector<Cidr>{pods});
  EXPECT_FALSE(links_.ensure_route_via(pods, ip("192.0.2.1"))) << "not a neighbour";
  EXPECT_TRUE(links_.remove_route(pods));
  EXPECT_TRUE(links_.routes_via_gateways()->empty());
}

TEST_P(LinksTest, RoutesAndLinksOfTheHostAreLeftAlone) {
  ASSERT_TRUE(ensure_bridge());
  ASSERT_TRUE(
      run("ip link add lan up type bridge && ip addr add 192.0.2.1/24 dev lan && "
          "ip route add 10.43.0.0/16 via 192.0.2.9 && ip route add 10.42.7.0/24 via 192.0.2.9"));
  EXPECT_EQ(links_.ensure_route(cidr("10.43.0.0/16"), "cni-test").error().code, Code::kConflict);
  EXPECT_EQ(links_.ensure_route_via(cidr("10.42.7.0/24"), ip("192.0.2.7")).error().code,
            Code::kConflict);
  EXPECT_EQ(links_.ensure_bridge("lan", {cidr("10.42.0.1/24")}).error().code, Code::kConflict);
  for (const char* network : {"10.43.0.0/16", "10.42.7.0/24", "192.0.2.0/24"})
    EXPECT_TRUE(links_.remove_route(cidr(network)));
  EXPECT_TRUE(links_.remove_link("lan"));
  EXPECT_TRUE(
      run("test $(ip route show dev lan | grep -c -e 'via 192.0.2.9' -e '^192.0.2.0/24') = 3"));
}

TEST_P(LinksTest, OnlyAPodsNamespaceCountsAsAnother) {
  Machine machine;
  const RealHostNamespaces host(machine.network());
  EXPECT_TRUE(host.is_other_namespace(port::network_namespace_of(new_pod())));
  for (const char* path : {"/proc/self/ns/net", "/dev/null", ""})
    EXPECT_FALSE(host.is_other_namespace(path)) << path;
}

}  // namespace
}  // namespace coracle::port_linux
