// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/layout.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle {
namespace {

struct LayoutTest : ::testing::Test {
  LayoutTest() {
    config.node_name = "gw-1";
    config.bind_address = "0.0.0.0";
    config.cluster_cidr = "10.42.0.0/16";
    config.service_cidr = "10.43.0.0/16";
    config.cluster_dns = "10.43.0.10";
  }
  void use_both() {
    config.cluster_cidr = "10.42.0.0/16,fd42::/48";
    config.service_cidr = "10.43.0.0/16,fd43::/112";
  }
  Result<Layout> make() { return make_layout(config, world.machine().disk(), links); }
  std::string answer_to(std::vector<std::string> flags) {
    flags.emplace_back("--node-name=gw-1");
    config = read_arguments(flags, kServer, {}, world.machine().disk())->config;
    return answer();
  }
  // What is said to people, or "fits".
  std::string answer() {
    const Result<Layout> made = make();
    return made ? "fits" : made.error().message;
  }
  std::string answer(const std::string& pods, const std::string& services) {
    config.cluster_cidr = pods;
    config.service_cidr = services;
    return answer();
  }

  port_sim::World world{3};
  node::FakeLinks links;
  Config config;
};

TEST_F(LayoutTest, HasOneFamilyUnlessAskedForTwo) {
  const Layout layout = *make();
  EXPECT_FALSE(layout.cluster_cidr.six || layout.node_cidr.six || layout.service_cidr.six);
  EXPECT_EQ(layout.node_cidr.text(), "10.42.0.0/24");
  EXPECT_EQ(layout.node_ip.text(), "192.168.7.2");
}

TEST_F(LayoutTest, GivesTheFirstServerTheFirstPartOfEitherFamily) {
  use_both();
  const Layout layout = *make();
  EXPECT_EQ(layout.cluster_cidr.text(), "10.42.0.0/16,fd42::/48");
  EXPECT_EQ(layout.node_cidr.text(), "10.42.0.0/24,fd42::/64");
  EXPECT_EQ(layout.service_cidr.text(), "10.43.0.0/16,fd43::/112");
  config.node_cidr = "10.42.9.7/24,fd42:0:0:9::7/64";
  EXPECT_EQ(make()->node_cidr.text(), "10.42.9.0/24,fd42:0:0:9::/64");
  EXPECT_EQ(make()->gateway().text(), "10.42.9.1");
}

TEST_F(LayoutTest, RefusesNetworksThatDoNotFitTogether) {
  const std::string pods = "10.42.0.0/16,fd42::/48";
  const std::string services = "10.43.0.0/16,fd43::/112";
  EXPECT_EQ(answer(pods, services), "fits");
  EXPECT_EQ(answer(pods, "10.43.0.0/16"),
            "service-cidr lacks an IPv6 network: add one after a comma, or remove IPv6 from all "
            "networks");
  EXPECT_TRUE(answer("10.42.0.0/16", services).starts_with("cluster-cidr lacks an IPv6 network"));
  for (const char* wrong : {"fd42::/48,10.42.0.0/16", "10.42.0.0/16,10.44.0.0/16", "x",
                            "10.42.0.0/16,fd42::/48,fd44::/48"})
    EXPECT_EQ(answer(wrong, services),
              std::string("cluster-cidr: invalid value \"") + wrong +
                  "\": expected one CIDR, or an IPv4 and then an IPv6 CIDR, such as "
                  "10.42.0.0/16,fd42::/48");
  EXPECT_EQ(
      answer("10.42.0.0/16,fd42::/72", services),
      "cluster-cidr: the IPv6 network must be /64 or larger, because each node is assigned a /64");
  EXPECT_EQ(answer("10.42.0.0/16,fd42::/64", services), "fits");
  for (const char* wrong : {"10.43.0.0/16,fd43::/64", "10.43.0.0/16,fd43::/127"})
    EXPECT_EQ(answer(pods, wrong), "service-cidr: the IPv6 network must be between /108 and /126");
  EXPECT_EQ(answer(pods, "10.43.0.0/16,fd42::/112"), "service-cidr and cluster-cidr overlap");
  EXPECT_EQ(answer(pods, "10.42.0.0/16,fd43::/112"), "service-cidr and cluster-cidr overlap");
}

TEST_F(LayoutTest, RefusesAPartThatIsNoneOfTheCluster) {
  use_both();
  config.node_cidr = "10.42.1.0/24";
  EXPECT_TRUE(answer().starts_with("node-cidr lacks an IPv6 network"));
  config.node_cidr = "10.42.1.0/24,fd44::/64";
  EXPECT_EQ(answer(), "node-cidr must be within cluster-cidr");
  config.node_cidr = "10.42.1.0/24,fd42::/80";
  EXPECT_EQ(answer(), "node-cidr: the IPv6 network must be a /64");
}

TEST_F(LayoutTest, RefusesNamesAndLabelsThatNoNodeCanHave) {
  config.node_label = {"example.com/site=north", "spare="};
  EXPECT_EQ(answer(), "fits");
  config.node_label = {"site"};
  EXPECT_EQ(answer(), "node-label: invalid value \"site\": expected key=value");
  for (const char* wrong : {"my site=north", "site=my north", "a=b,c=d"}) {
    config.node_label = {wrong};
    EXPECT_TRUE(answer().starts_with(std::string("node-label: \"") + wrong + "\": ")) << answer();
  }
  config.node_label.clear();
  config.node_name = std::string(64, 'g');
  EXPECT_TRUE(answer().ends_with("must be no more than 63 bytes")) << answer();
}

TEST_F(LayoutTest, TakesFurtherNamesOneByOneOrBetweenCommas) {
  config.tls_san = {"gw.example,192.0.2.7", "other.example"};
  const Layout layout = *make();
  for (const char* name : {"gw.example", "other.example"})
    EXPECT_EQ(std::ranges::count(layout.server_names, name), 1) << name;
  EXPECT_EQ(std::ranges::count(layout.server_addresses, *parse_ip("192.0.2.7")), 1);
}

TEST_F(LayoutTest, TakesAnAddressOfEachFamilyAsAKubeletDoes) {
  config.node_ip = "192.0.2.1,2001:db8::1";
  EXPECT_EQ(make()->node_ip.text(), "192.0.2.1");
  EXPECT_EQ(make()->node_ip6->text(), "2001:db8::1");
  config.node_ip = "192.0.2.1,192.0.2.2";
  EXPECT_EQ(answer(), "node-ip: the second address must be IPv6, and the first IPv4");
  config.node_ip = "2001:db8::1,192.0.2.1";
  EXPECT_EQ(answer(), "node-ip: the second address must be IPv6, and the first IPv4");
}

TEST_F(LayoutTest, OneIpv6OptionChangesTheOtherDefaults) {
  for (const char* flag : {"--cluster-cidr=fd42::/48", "--service-cidr=fd43::/112",
                           "--api-vip=2001:db8::9", "--node-ip=2001:db8::1"}) {
    ASSERT_EQ(answer_to({flag}), "fits") << flag;
    EXPECT_EQ(make()->gateway().text(), "fd42::1");
    EXPECT_EQ(make()->cluster_dns.text(), "fd43::a");
    EXPECT_EQ(make()->bind_address.text(), "::");
  }
  EXPECT_EQ(make()->local_url, "https://[2001:db8::1]:6443");
  ASSERT_EQ(answer_to({"--service-cidr=fd77::/112"}), "fits");
  EXPECT_EQ(make()->cluster_dns.text(), "fd77::a");
  ASSERT_EQ(answer_to({"--bind-address=::"}), "fits");
  EXPECT_EQ(make()->gateway().text(), "10.42.0.1");
}

TEST_F(LayoutTest, RefusesAddressesOfTheOtherFamily) {
  for (const std::string option : {"node-ip", "bind-address", "api-vip"}) {
    EXPECT_EQ(answer_to({"--cluster-cidr=fd42::/48", "--" + option, "192.0.2.1"}),
              option + ": 192.0.2.1 must be an IPv6 address, because cluster-cidr is fd42::/48");
  }
  EXPECT_TRUE(answer_to({"--cluster-cidr=fd42::/48", "--service-cidr=10.43.0.0/16"})
                  .starts_with("cluster-cidr lacks an IPv4 network"));
  EXPECT_EQ(answer_to({"--node-ip=fe80::1"}),
            "node-ip: an IPv6 address must be global or unique local");
}

TEST_F(LayoutTest, AdvertisesAnOutsideAddressBesideItsOwn) {
  ASSERT_EQ(answer_to({"--node-external-ip=2001:db8::1,198.51.100.1"}), "fits");
  EXPECT_EQ(make()->forwarded, "198.51.100.1:6443");
  // Before it has joined, a server does not know that its cluster has only IPv6.
  EXPECT_EQ(answer_to({"--node-external-ip=2001:db8::1", "--advertise-port=7001"}), "fits");
  ASSERT_EQ(answer_to({"--node-external-ip=198.51.100.1", "--advertise-address=198.51.100.2",
                       "--advertise-port=7001"}),
            "fits");
  const Layout layout = *make();
  EXPECT_EQ(layout.forwarded, "198.51.100.2:7001");
  EXPECT_EQ(layout.advertised, "192.168.7.2:6443");
  EXPECT_EQ(layout.external_ips.size(), 2u);
  for (const Ip& each : layout.external_ips)
    EXPECT_EQ(std::ranges::count(layout.server_addresses, each), 1);
  ASSERT_EQ(answer_to({"--advertise-address=192.168.7.2"}), "fits");
  EXPECT_TRUE(make()->external_ips.empty());
  for (const char* wrong :
       {"gw.example", "0.0.0.0", "127.0.0.1", "10.43.0.1", "ff02::1", "198.51.100.1:6443"})
    EXPECT_TRUE(answer_to({"--advertise-address", wrong}).starts_with("advertise-address: "))
        << wrong;
  EXPECT_EQ(answer_to({"--advertise-port=7001"}),
            "advertise-port: needs advertise-address or node-external-ip");
}

}  // namespace
}  // namespace coracle
