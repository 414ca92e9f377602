// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/ip.h"

#include <gtest/gtest.h>

namespace coracle {
namespace {

TEST(Ip, ParsesOnlyPlainDottedQuads) {
  EXPECT_EQ(parse_ip4("10.42.0.5")->text(), "10.42.0.5");
  EXPECT_FALSE(parse_ip4("10.42.0.05"));
  EXPECT_FALSE(parse_ip4("10.42.0"));
  EXPECT_FALSE(parse_ip4("10.42.0.256"));
  EXPECT_TRUE(parse_cidr("10.42.0.0/16")->cidr4()->contains(*parse_ip4("10.42.255.1")));
  EXPECT_FALSE(parse_cidr("10.42.0.0/33"));
}

std::string again(const char* text) {
  const std::optional<Ip> ip = parse_ip(text);
  return ip ? ip->text() : "none";
}

TEST(Ip, WritesIpv6AsRfc5952WantsIt) {
  EXPECT_EQ(again("10.42.0.5"), "10.42.0.5");
  EXPECT_EQ(again("::"), "::");
  EXPECT_EQ(again("::1"), "::1");
  EXPECT_EQ(again("fd00::"), "fd00::");
  EXPECT_EQ(again("2001:DB8:0:0:1:0:0:1"), "2001:db8::1:0:0:1");
  EXPECT_EQ(again("2001:db8:0:1:1:1:1:1"), "2001:db8:0:1:1:1:1:1");
  EXPECT_EQ(again("0:0:1::"), "0:0:1::");
}

TEST(Ip, RefusesWhatIsNoAddressOrHasAnotherName) {
  for (const char* text :
       {"", ":", ":::", "1", "1:2", "fd00:::1", "fd00::1:", ":fd00::1", "fd00::1::", "fd00::12345",
        "fd00::g", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "1:2:3:4::5:6:7:8", "fd00::-1", "fd00::+1",
        "fd00::1%eth0", "::ffff:10.0.0.1", "::ffff:a00:1"}) {
    EXPECT_EQ(again(text), "none") << text;
  }
}

TEST(Ip, KnowsItsFamilyAndKind) {
  EXPECT_EQ(parse_ip("10.0.0.1")->bytes().size(), 4u);
  EXPECT_EQ(parse_ip("fd00::1")->bytes().size(), 16u);
  EXPECT_EQ(Ip::of(parse_ip("fd00::1")->bytes()), parse_ip("fd00::1"));
  EXPECT_EQ(Ip::of(parse_ip("10.0.0.1")->bytes()), parse_ip("10.0.0.1"));
  EXPECT_TRUE(Ip().is_any() && parse_ip("::")->is_any() && !parse_ip("::1")->is_any());
  EXPECT_TRUE(is_loopback(*parse_ip("::1")) && is_loopback(*parse_ip("127.0.0.2")));
  EXPECT_TRUE(is_link_local(*parse_ip("fe80::1")) && is_link_local(*parse_ip("169.254.1.1")));
  EXPECT_FALSE(is_link_local(*parse_ip("fec0::1")));
}

TEST(Cidr, CountsItsPartsAndAddresses) {
  const Cidr four = *parse_cidr("10.42.0.9/16");
  EXPECT_EQ(four.network().text(), "10.42.0.0");
  EXPECT_EQ(four.part(24, 3).text(), "10.42.3.0/24");
  EXPECT_EQ(four.part(22, 5).text(), "10.42.20.0/22");
  EXPECT_EQ(four.nth(258).text(), "10.42.1.2");
  const Cidr six = *parse_cidr("fd42:1:2::/48");
  EXPECT_EQ(six.part(64, 0x1ff).text(), "fd42:1:2:1ff::/64");
  EXPECT_EQ(six.part(52, 3).text(), "fd42:1:2:3000::/52");
  EXPECT_EQ(six.part(59, 9).text(), "fd42:1:2:120::/59");
  EXPECT_EQ(six.nth(0x12345).text(), "fd42:1:2::1:2345");
  EXPECT_EQ(parse_cidr("fd42::ff/120")->nth(1).text(), "fd42::1");
}

TEST(Cidr, HoldsOnlyItsOwnFamily) {
  const Cidr six = *parse_cidr("fd42::/57");
  EXPECT_TRUE(six.contains(*parse_ip("fd42::7f:1:2:3:4")));
  EXPECT_FALSE(six.contains(*parse_ip("fd42::80:1:2:3:4")));
  EXPECT_TRUE(six.contains(*parse_cidr("fd42::/64")));
  EXPECT_FALSE(six.contains(*parse_cidr("fd42::/56")));
  EXPECT_FALSE(parse_cidr("::/0")->contains(*parse_ip("10.0.0.1")));
  EXPECT_FALSE(parse_cidr("0.0.0.0/0")->contains(*parse_ip("fd42::1")));
  EXPECT_FALSE(parse_cidr("fd42::/129"));
  EXPECT_FALSE(parse_cidr("fd42::/16")->cidr4());
}

TEST(Networks, HoldAddressesOfTheirFamilies) {
  const Networks both = *parse_networks("10.42.0.0/16,fd42::/48");
  EXPECT_EQ(both.around(*parse_ip("10.42.1.2"))->text(), "10.42.0.0/16");
  EXPECT_EQ(both.around(*parse_ip("fd42::7"))->text(), "fd42::/48");
  EXPECT_FALSE(both.around(*parse_ip("10.43.0.1")) || both.around(*parse_ip("fd43::1")));
  EXPECT_FALSE(parse_networks("10.42.0.0/16")->around(*parse_ip("fd42::7")));
}

TEST(Networks, HaveIpv4First) {
  EXPECT_EQ(parse_networks("10.42.0.0/16")->text(), "10.42.0.0/16");
  EXPECT_EQ(parse_networks("10.42.0.0/16,fd42::/48")->text(), "10.42.0.0/16,fd42::/48");
  for (const char* text : {"", "fd42::/48,fd43::/48", "fd42::/48,10.42.0.0/16", "10.42.0.0/16,",
                           "10.42.0.0/16,10.43.0.0/16", "10.42.0.0/16,fd42::/48,fd43::/48"}) {
    EXPECT_FALSE(parse_networks(text)) << text;
  }
}

TEST(Networks, MayLackIpv4) {
  const Networks only = *parse_networks("fd42::/48");
  EXPECT_TRUE(only.is_ip6_only());
  EXPECT_EQ(only.text(), "fd42::/48");
  EXPECT_EQ(ranges_of(only), std::vector{only.primary()});
  EXPECT_FALSE(only.around(Ip()));
}

TEST(HostPort, TakesBothFamiliesAndNames) {
  const auto read = [](std::string_view text) {
    const std::optional<HostPort> parsed = parse_host_port(text, 443);
    return parsed ? host_and_port(parsed->host, parsed->port) : "";
  };
  EXPECT_EQ(read("192.0.2.1:80"), "192.0.2.1:80");
  EXPECT_EQ(read("gw1"), "gw1:443");
  EXPECT_EQ(read("[2001:DB8:0::1]:80"), "[2001:db8::1]:80");
  EXPECT_EQ(read("[::1]"), "[::1]:443");
  EXPECT_EQ(read("2001:db8::1:80"), "[2001:db8::1:80]:443");
  for (const char* text : {"[", "]", "[]", "[::1", "[::1]80", "[::1]:", "[::1]:65536", "gw1:0",
                           "[gw1]", "[192.0.2.1]", "a:b:80", "[fe80::1%eth0]"})
    EXPECT_EQ(read(text), "") << text;
}

}  // namespace
}  // namespace coracle
