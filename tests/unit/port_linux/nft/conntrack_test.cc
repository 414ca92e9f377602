// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/port_linux/nft/packet_filter_fixture.h"

namespace coracle::port_linux {
namespace {

class ConntrackTest : public PacketFilterTest {
 protected:
  void send_segments(const Fd& from) {
    EXPECT_EQ(::send(from.get(), bytes_.data(), bytes_.size(), 0), std::ssize(bytes_));
  }
  bool receives_segments(const Fd& at) {
    ssize_t left = std::ssize(bytes_);
    for (ssize_t got = 1; left > 0 && got > 0 && readable(at, 30'000); left -= got)
      got = ::recv(at.get(), bytes_.data(), bytes_.size(), 0);
    return left == 0;
  }

  std::string bytes_ = std::string(6000, 'x');
};
INSTANTIATE_TEST_SUITE_P(Of, ConntrackTest, ::testing::Values(4, 6), family_name);

TEST_P(ConntrackTest, AConnectionThatLostPacketsDuringAFirewallReloadGoesOn) {
  apply({});
  const Fd client = socket_in(0, SOCK_STREAM);
  ASSERT_EQ(connect(client, "10.42.0.3", 8080, 30'000), 0);
  ASSERT_TRUE(readable(servers_[1], 30'000));
  const Fd server(::accept(servers_[1].get(), nullptr, nullptr));

  ASSERT_TRUE(run("nft flush ruleset"));
  ASSERT_TRUE(run(inside(pods_[0],
                         "nft 'table inet loss { chain in { type filter hook input priority 0; "
                         "tcp sport 8080 drop; }; }'")));
  send_segments(client);
  ASSERT_TRUE(receives_segments(server));
  ::sleep(1);  // After its tail loss probe, the client repeats only its first segment.
  apply({});
  ASSERT_TRUE(run(inside(pods_[0], "nft flush ruleset")));
  send_segments(client);
  EXPECT_TRUE(receives_segments(server));
}

}  // namespace
}  // namespace coracle::port_linux
