// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/address_check.h"

#include <gtest/gtest.h>

#include "base/log_problems.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle {
namespace {

class AddressCheckTest : public ::testing::Test {
 protected:
  // Of a start after which the lease of 192.0.2.5 on eth0 takes 20 s.
  std::string warnings() {
    static std::string lines;
    set_problem_sink([](Level, std::string_view, std::string_view line) { lines += line; });
    port_sim::World world{1};
    node::FakeLinks links;
    links.of_host = {{"eth1", *parse_cidr("2001:db8::5/64"), false}};
    AddressCheck check(world.machine().clock(), links, config_, layout_);
    world.run_for(seconds(20));
    links.of_host.push_back({"eth0", *parse_cidr("192.0.2.5/24"), false});
    world.run_for(minutes(1));
    set_problem_sink(nullptr);
    return std::exchange(lines, {});
  }
  std::string warnings_with_node_ip(const char* address) {
    config_.node_ip = address;
    layout_.node_ip = *parse_ip4(address);
    return warnings();
  }

  Config config_;
  Layout layout_;
};

TEST_F(AddressCheckTest, NamesANodeIpThatTheHostLacks) {
  EXPECT_EQ(warnings_with_node_ip("192.0.2.5"), "");
  EXPECT_EQ(warnings_with_node_ip("127.0.0.2"), "");
  EXPECT_NE(warnings_with_node_ip("192.0.2.6").find("address=192.0.2.6"), std::string::npos);
}

TEST_F(AddressCheckTest, NamesAnInterfaceWithoutIpv4) {
  config_.node_interface = "eth0";
  EXPECT_EQ(warnings(), "");
  config_.node_interface = "eth1";
  EXPECT_NE(warnings().find("interface=eth1"), std::string::npos);
}

TEST_F(AddressCheckTest, NamesAnApiVipOfAnotherNetwork) {
  layout_.api_vip = parse_ip4("192.0.2.100");
  EXPECT_EQ(warnings(), "");
  layout_.api_vip = parse_ip4("192.0.20.100");
  EXPECT_NE(warnings().find("address=192.0.20.100"), std::string::npos);
}

}  // namespace
}  // namespace coracle
