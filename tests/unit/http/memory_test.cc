// SPDX-License-Identifier: GPL-2.0-or-later
// What clients can make a server hold, at the smallest budget.
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "http/client.h"
#include "tests/unit/http/http2_peer.h"

namespace coracle::http {
namespace {

constexpr size_t kMiB = 1024 * 1024;

struct SmallWorld : World {
  explicit SmallWorld(bool http2) : World(http2, budget::kMemoryBytesMin) {}
  size_t used() const { return budget.memory.used(); }
  void answer_all() {
    for (Response* each : std::exchange(site.open, {}))
      each->answer(201, "text/plain", "");
    network.run();
  }
  void pass(Duration time) {
    for (int64_t second = 0; second < time.seconds(); ++second) {
      clock.pass(seconds(1));
      network.run();
    }
  }
};

std::string post_head(std::string_view user, size_t bytes) {
  return join({"POST /sink HTTP/1.1\r\nHost: a\r\n", user.empty() ? "" : "authorization: ", user,
               user.empty() ? "" : "\r\n", "Content-Length: ", std::to_string(bytes), "\r\n\r\n"});
}

TEST(Memory, UnfinishedHeadsOfAnAddressStayWithinItsShare) {
  SmallWorld world(false);
  std::vector<std::unique_ptr<Peer>> peers;
  size_t refused = 0;
  for (int i = 0; i < 10; i++) {
    peers.push_back(std::make_unique<Peer>(world));
    world.network.run();
    peers.back()->stream.write("GET /" + std::string(1'000'000, 'a'));
    world.network.run();
    if (peers.back()->take().find("memory-budget is 16Mi") != std::string::npos) refused++;
  }
  EXPECT_EQ(refused, 9u);
  EXPECT_LT(world.used(), 2 * kMiB);
}

TEST(Memory, OpenStreamsOfAStrangerLeaveRoomForAClientAtTheSameAddress) {
  SmallWorld world(kHttp2);
  std::vector<std::unique_ptr<Http2Peer>> strangers;
  for (int connection = 0; connection < 3; ++connection) {
    strangers.push_back(std::make_unique<Http2Peer>(world));
    world.network.run();
    for (int stream = 0; stream < 100; ++stream)
      strangers.back()->send("GET", "/watch", "",
                             std::vector<Header>(12, {"x", std::string(3000, 'a')}));
    world.network.run();
    EXPECT_LT(world.used(), 3 * kMiB);
  }
  Http2Peer client(world);
  const int32_t id = client.send("GET", "/hello");
  world.network.run();
  EXPECT_EQ(client.answers[id].status, "200");
}

TEST(Memory, AClientThatReadsNoAnswersIsNotRead) {
  SmallWorld world(false);
  Peer peer(world);
  world.network.run();
  world.network.holds_for_clients = true;
  for (int i = 0; i < 5000; ++i)
    peer.stream.write("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
  world.network.run();
  EXPECT_LT(world.site.requests.size(), 1000u);
  EXPECT_LT(world.used(), kMiB / 4);
  world.network.holds_for_clients = false;
  world.network.run();
  EXPECT_EQ(world.site.requests.size(), 5000u);
}

TEST(Memory, ALargeBodyNeedsCredentials) {
  SmallWorld world(false);
  Peer peer(world);
  world.network.run();
  peer.stream.write(post_head("", 100'000));
  world.network.run();
  EXPECT_TRUE(peer.take().starts_with("HTTP/1.1 401 "));
}

TEST(Memory, ALoneClientsLargeBodiesAllArriveOverHttp1) {
  SmallWorld world(false);
  std::vector<std::unique_ptr<Peer>> peers;
  for (int i = 0; i < 5; ++i) {
    peers.push_back(std::make_unique<Peer>(world));
    world.network.run();
    peers.back()->stream.write(post_head("bob", limits::kBodyBytesMax));
    peers.back()->stream.write(std::string(limits::kBodyBytesMax, 'b'));
  }
  world.network.run();
  for (int round = 0; round < 3; ++round) {
    EXPECT_LE(world.site.open.size(), 2u) << "one in the pool, one as its overdraft";
    world.answer_all();
  }
  for (const auto& each : peers)
    EXPECT_TRUE(each->take().starts_with("HTTP/1.1 201 "));
}

TEST(Memory, ALoneClientsLargeBodiesAllArriveOverHttp2) {
  for (const bool has_length : {false, true}) {
    SmallWorld world(kHttp2);
    Http2Peer peer(world, alice());
    world.network.run();
    std::vector<Header> length;
    if (has_length) length.push_back({"content-length", "400000"});
    std::vector<int32_t> ids(40);
    for (int32_t& id : ids)
      id = peer.send("POST", "/sink", std::string(400'000, 'b'), length);
    const int32_t small = peer.send("GET", "/hello");
    world.network.run();
    EXPECT_EQ(peer.answers[small].status, "200");
    for (int round = 0; round < 40 && !world.site.open.empty(); ++round) {
      EXPECT_LT(world.used(), 10 * kMiB);
      world.answer_all();
    }
    for (const int32_t id : ids)
      EXPECT_EQ(peer.answers[id].status, "201");
    EXPECT_EQ(world.site.requests.back().body.size(), 400'000u);
  }
}

TEST(Memory, ABodyThatWaitsTooLongIsRefused) {
  SmallWorld world(false);
  std::vector<std::unique_ptr<Peer>> peers;
  for (int i = 0; i < 3; ++i) {
    peers.push_back(std::make_unique<Peer>(world));
    world.network.run();
    peers.back()->stream.write(post_head("bob", limits::kBodyBytesMax));
    world.network.run();
  }
  world.pass(seconds(29));
  EXPECT_EQ(peers[2]->take(), "");
  world.pass(seconds(2));
  const std::string answer = peers[2]->take();
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 429 ")) << answer;
  EXPECT_NE(answer.find("retry-after: 1"), std::string::npos);
}

TEST(Memory, UnfinishedBodiesOfOneUserDelayAnotherOnlyBriefly) {
  SmallWorld world(false);
  std::vector<std::unique_ptr<Peer>> peers;
  for (const size_t bytes : {3 * kMiB, kMiB, 3 * kMiB, 3 * kMiB}) {
    peers.push_back(std::make_unique<Peer>(world));
    world.network.run();
    peers.back()->stream.write(post_head("mallory", bytes));
    world.network.run();
  }
  Peer other(world);
  world.network.run();
  other.stream.write(post_head("bob", limits::kBodyBytesMax));
  other.stream.write(std::string(limits::kBodyBytesMax, 'b'));
  world.pass(seconds(7));
  ASSERT_EQ(world.site.open.size(), 1u);
  EXPECT_EQ(world.site.requests[0].header("authorization"), "bob");
}

// Answers each request with 1 MB once that is reserved.
struct LargeAnswers final : Site {
  void on_request(Request&&, Response& response) override { on_drained(response); }
  void on_drained(Response& response) override {
    if (response.reserve(body.size())) response.answer(200, "text/plain", body);
  }
  void on_gone(Response&) override { ++gone; }
  const std::string body = std::string(1'000'000, 'x');
  int gone = 0;
};

struct LargeAnswersWorld : SmallWorld {
  LargeAnswersWorld() : SmallWorld(kHttp2) {
    server.stop_accepting();
    large.use_tls(server_tls);
    EXPECT_TRUE(large.listen(network, {"127.0.0.1", kPort}));
    peer = std::make_unique<Http2Peer>(*this, alice());
    network.run();
    network.holds_for_clients = true;
    for (int i = 0; i < 20; ++i)
      ids.push_back(peer->send("GET", "/large"));
    network.run();
    network.holds_for_clients = false;
  }
  LargeAnswers answers;
  Server large{clock, budget, answers};
  std::unique_ptr<Http2Peer> peer;
  std::vector<int32_t> ids;
};

TEST(Memory, AnswersWaitUntilTheEarlierOnesAreRead) {
  LargeAnswersWorld world;
  EXPECT_LT(world.used(), 7 * kMiB);
  world.network.run();
  for (const int32_t id : world.ids)
    EXPECT_EQ(world.peer->answers[id].body.size(), 1'000'000u);
  EXPECT_LT(world.used(), kMiB / 8);
}

TEST(Memory, AnswersThatWaitTooLongAreRefused) {
  LargeAnswersWorld world;
  world.network.holds_for_clients = true;
  world.pass(seconds(31));
  world.network.holds_for_clients = false;
  world.network.run();
  EXPECT_EQ(world.peer->answers[world.ids.front()].status, "200");
  EXPECT_EQ(world.peer->answers[world.ids.back()].status, "429");
  EXPECT_GT(world.answers.gone, 10);
}

TEST(Memory, AClientLosesItsConnectionIfWhatCannotWaitPilesUp) {
  SmallWorld world(false);
  Peer peer(world, alice());
  world.network.run();
  peer.stream.write("GET /exec HTTP/1.1\r\nHost: a\r\n\r\n");
  world.network.run();
  Peer second(world, alice());
  world.network.run();
  second.stream.write("GET /exec HTTP/1.1\r\nHost: a\r\n\r\n");
  world.network.run();
  world.network.holds_for_clients = true;
  for (Response* each : world.site.open)
    each->start(200, {});
  for (int round = 0; round < 40 && !world.site.open.empty(); ++round) {
    for (Response* each : world.site.open)
      each->write(std::string(kMiB / 2, 'x'));
    world.network.run();
    EXPECT_LT(world.used(), 22 * kMiB);
  }
  EXPECT_EQ(world.site.gone, 2);
}

TEST(Memory, AnAddressThatStallsAllHandshakesDelaysNoOther) {
  SmallWorld world(false);
  std::vector<std::unique_ptr<Peer>> stalled;
  for (size_t i = 0; i < 2 * limits::kHandshakesMax; ++i) {
    stalled.push_back(std::make_unique<Peer>(world));
    world.network.turn();
    stalled.back()->stream.abort();
  }
  world.network.run();
  Peer same(world);
  world.network.client_address = "10.0.0.2";
  Peer other(world);
  world.network.run();
  EXPECT_FALSE(same.open);
  EXPECT_TRUE(other.open);
}

struct Gatherer final : ClientEvents {
  void on_head(int, const std::vector<Header>&) override {}
  void on_body(std::string_view bytes) override { size += bytes.size(); }
  void on_end() override { has_ended = true; }
  void on_failed(std::string_view why) override { failure = why; }
  size_t size = 0;
  bool has_ended = false;
  std::string failure;
};

TEST(Memory, AClientReadsALargeAnswerOnlyOnceItIsReserved) {
  World world;
  budget::Budget small(world.clock, budget::kMemoryBytesMin);
  const budget::Owner owner = budget::user_owner("webhook");
  budget::Reservation taken;
  budget::Reservation overdraft(budget::Purpose::kUpstream);
  ASSERT_TRUE(taken.take(small.memory, owner, 5 * kMiB));
  overdraft.open(small.memory, owner);
  overdraft.force(kMiB);
  Client client(world.clock, world.network, {"127.0.0.1", kPort}, world.client_tls());
  client.charge({small.memory, owner, limits::kBodyBytesMax});
  Gatherer gatherer;
  Request request;
  request.method = "GET";
  request.path = "/large";
  client.send(request, gatherer);
  world.network.run();
  world.site.open[0]->answer(200, "text/plain", std::string(kMiB, 'x'));
  world.network.run();
  EXPECT_LT(gatherer.size, 64u * 1024);
  overdraft.close();
  world.network.run();
  EXPECT_TRUE(gatherer.has_ended);
  EXPECT_EQ(gatherer.size, kMiB);
  EXPECT_LT(small.memory.used(), 5 * kMiB + kMiB / 8);
}

}  // namespace
}  // namespace coracle::http
