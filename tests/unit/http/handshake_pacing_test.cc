// SPDX-License-Identifier: GPL-2.0-or-later
#include <algorithm>

#include <gtest/gtest.h>

#include "tests/unit/http/world.h"

namespace coracle::http {
namespace {

constexpr std::string_view kHello = "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n";

// Clients that connect at once to a server on which each step of a handshake takes so long.
struct SlowHandshakes {
  SlowHandshakes(size_t clients, Duration step) {
    world.network.run();
    world.clock.time_per_reading = step;
    for (size_t i = 0; i < clients; i++)
      peers.push_back(std::make_unique<Peer>(world, alice()));
    world.network.run();
  }
  void pass(Duration time) {
    world.clock.pass(time);
    world.network.run();
  }
  size_t open() const {
    return static_cast<size_t>(
        std::ranges::count_if(peers, [](const auto& each) { return each->open && !each->ended; }));
  }

  World world;
  Peer established{world};
  std::vector<std::unique_ptr<Peer>> peers;
};

TEST(HandshakePacing, RequestsAreAnsweredBetweenTheRecordsOfOneHandshake) {
  SlowHandshakes slow(1, milliseconds(200));
  Peer& client = *slow.peers[0];
  size_t answers = 0;  // before the new client's first
  for (bool asked = false; client.got.empty() && answers < 20; answers++) {
    if (client.open && !std::exchange(asked, true)) client.stream.write(kHello);
    slow.established.stream.write(kHello);
    slow.pass(milliseconds(1));
    ASSERT_TRUE(slow.established.take().ends_with("hello"));
  }
  EXPECT_TRUE(client.got.ends_with("hello"));
  EXPECT_GE(answers, 3u);  // Certificate, CertificateVerify and Finished, in any version of TLS
}

TEST(HandshakePacing, AHandshakeThatWaitsForTheServerKeepsItsSlot) {
  SlowHandshakes slow(limits::kHandshakesMax + 1, milliseconds(2));
  slow.pass(seconds(3));
  for (int turn = 0; turn < 100; turn++)
    slow.pass(milliseconds(50));
  EXPECT_EQ(slow.open(), slow.peers.size());
}

TEST(HandshakePacing, LongTurnsOfOtherWorkDoNotStarveHandshakes) {
  SlowHandshakes slow(40, milliseconds(2));
  for (int turn = 0; turn < 40; turn++)
    slow.pass(milliseconds(200));
  EXPECT_EQ(slow.open(), slow.peers.size());
}

}  // namespace
}  // namespace coracle::http
