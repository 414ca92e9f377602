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

TEST(HandshakePacing, TheServersOwnDelayDoesNotCountAgainstAClient) {
  World world;
  world.network.holds_for_clients = true;
  std::vector<std::unique_ptr<Peer>> peers;
  for (size_t i = 0; i <= limits::kHandshakesMax; i++)
    peers.push_back(std::make_unique<Peer>(world, alice()));
  world.network.run();
  // The clients answer at once, record by record, and the server takes 2.9 s to come back to them.
  world.clock.time_per_reading = milliseconds(2);
  world.network.holds_for_clients = false;
  world.network.piece_bytes = 16;
  world.network.run();
  world.network.stuck = true;
  world.clock.time_per_reading = {};
  world.clock.pass(milliseconds(2900));
  world.network.run();
  world.clock.pass(milliseconds(100));
  world.network.stuck = false;
  world.network.run();
  for (const auto& each : peers)
    EXPECT_TRUE(each->open && !each->ended) << each->why;
}

TEST(SlowServer, ARequestThatArrivedDuringALongTurnIsAnswered) {
  World world;
  Peer prompt(world);
  Peer silent(world);
  world.network.run();
  prompt.stream.write(kHello);
  world.clock.pass(limits::kHeaderReadTimeout + seconds(2));
  world.network.run();
  EXPECT_TRUE(prompt.got.ends_with("hello"));
  world.clock.pass(seconds(2));  // late again, but there is only one extension
  world.network.run();
  EXPECT_TRUE(silent.ended);
}

TEST(HandshakePacing, LongTurnsOfOtherWorkDoNotStarveHandshakes) {
  SlowHandshakes slow(40, milliseconds(2));
  for (int turn = 0; turn < 40; turn++)
    slow.pass(milliseconds(200));
  EXPECT_EQ(slow.open(), slow.peers.size());
}

}  // namespace
}  // namespace coracle::http
