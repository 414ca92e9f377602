// SPDX-License-Identifier: GPL-2.0-or-later
// The server's HTTP/2 against nghttp2's own client.
#include <gtest/gtest.h>

#include "tests/unit/http/http2_peer.h"

namespace coracle::http {
namespace {

TEST(Http2, AnswersManyStreamsOnOneConnection) {
  World world(kHttp2);
  Http2Peer peer(world);
  world.network.run();
  ASSERT_TRUE(peer.chose_http2);
  std::vector<int32_t> ids;
  for (int i = 0; i < 90; i++)
    ids.push_back(peer.send("POST", "/echo", "body " + std::to_string(i)));
  world.network.run();
  for (size_t i = 0; i < ids.size(); i++) {
    const Answer& answer = peer.answers[ids[i]];
    EXPECT_EQ(answer.status, "200");
    EXPECT_EQ(answer.body, "body " + std::to_string(i));
    EXPECT_TRUE(answer.closed);
    EXPECT_EQ(answer.error, 0u);
  }
  EXPECT_EQ(peer.answers[ids[0]].headers["x-content-type-options"], "nosniff");
  EXPECT_EQ(world.site.requests[0].header("host"), "a");
  EXPECT_EQ(world.server.connections(), 1u);
}

TEST(Http2, MoreStreamsThanAllowedWaitAtTheClient) {
  World world(kHttp2);
  Http2Peer peer(world);
  world.network.run();
  for (int i = 0; i < 150; i++)
    peer.send("GET", "/watch");
  world.network.run();
  EXPECT_EQ(world.site.open.size(), limits::kStreamsPerConnectionMax);
  for (int i = 0; i < 50; i++) {
    Response* first = world.site.open.front();
    std::erase(world.site.open, first);
    first->answer(200, "text/plain", "x");
  }
  world.network.run();
  EXPECT_EQ(world.site.requests.size(), 150u);
}

TEST(Http2, AWatchSeesItsHeadAndEachEventAtOnce) {
  World world(kHttp2);
  Http2Peer peer(world);
  world.network.run();
  const int32_t id = peer.send("GET", "/watch?x=1");
  world.network.run();
  ASSERT_EQ(world.site.open.size(), 1u);
  EXPECT_EQ(world.site.requests[0].query, "x=1");
  Response& response = *world.site.open[0];
  response.start(200, {});
  world.network.run();
  EXPECT_EQ(peer.answers[id].status, "200");
  for (int i = 0; i < 3; i++) {
    response.write("{}\n");
    world.network.run();
    EXPECT_EQ(peer.answers[id].body.size(), 3u * static_cast<size_t>(i + 1));
  }
  world.clock.pass(minutes(30));
  world.network.run();
  EXPECT_FALSE(peer.ended);
  response.finish();
  world.network.run();
  EXPECT_TRUE(peer.answers[id].closed);
}

TEST(Http2, ALongAnswerGoesThroughASmallWindowAndLetsOthersPass) {
  World world(kHttp2);
  world.network.piece_bytes = 4096;
  Http2Peer peer(world);
  world.network.run();
  const int32_t list = peer.send("GET", "/list");
  world.network.run();
  world.site.left = 3'000'000;
  world.site.open[0]->start(200, {});
  world.site.pour(*world.site.open[0]);
  for (int i = 0; i < 20; i++)
    world.network.turn();
  const int32_t hello = peer.send("GET", "/hello");
  while (!peer.answers[hello].closed)
    ASSERT_TRUE(world.network.turn());
  EXPECT_FALSE(peer.answers[list].closed);
  world.network.run();
  EXPECT_TRUE(peer.answers[list].closed);
  EXPECT_EQ(peer.answers[list].body.size(), 3'000'000u);
  EXPECT_LE(world.site.most, limits::kSendBufferBytesMax + 17 * 1024);
  EXPECT_GT(world.site.drained, 10);
}

TEST(Http2, LargeRequestBodies) {
  World world(kHttp2);
  Http2Peer peer(world, alice());
  world.network.run();
  const int32_t fits = peer.send("POST", "/sink", std::string(limits::kBodyBytesMax, 'b'));
  const int32_t announced =
      peer.send("POST", "/sink", std::string(limits::kBodyBytesMax + 1, 'b'),
                {{"content-length", std::to_string(limits::kBodyBytesMax + 1)}});
  const int32_t too_large = peer.send("POST", "/sink", std::string(limits::kBodyBytesMax + 1, 'b'));
  world.network.run();
  ASSERT_EQ(world.site.open.size(), 1u);
  EXPECT_EQ(world.site.requests[0].body.size(), limits::kBodyBytesMax);
  world.site.open[0]->answer(201, "text/plain", "");
  world.network.run();
  EXPECT_EQ(peer.answers[fits].status, "201");
  EXPECT_EQ(peer.answers[announced].status, "413");
  EXPECT_EQ(peer.answers[too_large].status, "413");
  EXPECT_TRUE(peer.answers[too_large].closed);
  EXPECT_FALSE(peer.ended);
}

TEST(Http2, BadRequestsAreAnsweredOnTheirStreamOnly) {
  World world(kHttp2);
  Http2Peer peer(world);
  world.network.run();
  const std::pair<int32_t, const char*> rows[] = {
      {peer.send("GET", "/a/../b"), "400"},
      {peer.send("GET", "/a%2fb"), "400"},
      {peer.send("BREW", "/"), "501"},
      {peer.send("GET", "/hello?" + std::string(20'000, 'a')), "200"},
      {peer.send("GET", "/", "", std::vector<Header>(limits::kHeaderFieldsMax + 1, {"a", "b"})),
       "431"},
      {peer.send("POST", "/hello", "x", {{"expect", "100-continue"}}), "100200"},
      {peer.send("HEAD", "/hello"), "200"},
  };
  world.network.run();
  for (const auto& [id, status] : rows) {
    EXPECT_EQ(peer.answers[id].status, status);
    EXPECT_TRUE(peer.answers[id].closed);
  }
  EXPECT_EQ(peer.answers[rows[6].first].body, "");
  EXPECT_EQ(peer.answers[rows[6].first].headers["content-length"], "5");
  EXPECT_FALSE(peer.ended);
}

TEST(Http2, TheSiteHearsOfCancelledStreams) {
  World world(kHttp2);
  Http2Peer peer(world);
  world.network.run();
  const int32_t id = peer.send("GET", "/watch");
  peer.send("GET", "/watch");
  world.network.run();
  ASSERT_EQ(world.site.open.size(), 2u);
  peer.reset(id);
  world.network.run();
  EXPECT_EQ(world.site.gone, 1);
  EXPECT_EQ(world.site.open.size(), 1u);
}

TEST(Http2, AnAbortedResponseResetsOnlyItsStream) {
  for (const bool is_head_sent : {false, true}) {
    World world(kHttp2);
    Http2Peer peer(world);
    world.network.run();
    const int32_t aborted = peer.send("GET", "/watch");
    const int32_t other = peer.send("GET", "/watch");
    world.network.run();
    world.site.open[0]->start(200, {});
    if (is_head_sent) world.network.run();
    world.site.open[0]->write("half");
    world.site.open[0]->abort();
    world.network.run();
    EXPECT_EQ(peer.answers[aborted].error, uint32_t{NGHTTP2_INTERNAL_ERROR});
    EXPECT_FALSE(peer.answers[other].closed);
    EXPECT_FALSE(peer.ended);
    EXPECT_EQ(world.site.gone, 0);
  }
}

TEST(Http2, RapidResetsEndTheConnection) {
  World world(kHttp2);
  Http2Peer peer(world);
  world.network.run();
  for (int i = 0; i < 2000 && !peer.ended; i++) {
    const int32_t id = peer.send("GET", "/watch");
    peer.pump();
    peer.reset(id);
    if (i % 50 == 49) world.network.run();
  }
  world.network.run();
  EXPECT_TRUE(peer.ended);
  EXPECT_EQ(peer.goaway_error, static_cast<uint32_t>(NGHTTP2_ENHANCE_YOUR_CALM));
  EXPECT_LE(world.site.requests.size(), 600u);
  EXPECT_TRUE(world.site.open.empty());
}

TEST(Http2, StoppingSaysGoAwayAndLetsAnswersFinish) {
  World world(kHttp2);
  Http2Peer peer(world);
  Http2Peer idle(world);
  world.network.run();
  const int32_t id = peer.send("GET", "/watch");
  world.network.run();
  world.server.stop_accepting();
  world.network.run();
  EXPECT_EQ(peer.goaways, 1);
  EXPECT_FALSE(peer.ended);
  EXPECT_TRUE(idle.ended);
  world.site.open[0]->answer(200, "text/plain", "done");
  world.network.run();
  EXPECT_EQ(peer.answers[id].body, "done");
  EXPECT_TRUE(peer.ended);
}

TEST(Http2, IdleConnectionsAndUnfinishedRequestsEnd) {
  World world(kHttp2);
  Http2Peer idle(world);
  Http2Peer slow(world, alice());
  world.network.run();
  const int32_t id = slow.send("POST", "/sink", std::string(2 * 1024 * 1024, 'b'));
  world.network.stuck = true;
  world.network.run();
  world.network.stuck = false;
  for (int i = 0; i < 4; i++)
    world.network.turn();
  world.network.stuck = true;
  world.network.run();
  world.clock.pass(limits::kRequestTimeout);
  world.clock.pass(limits::kIdleTimeout - limits::kRequestTimeout);
  world.network.stuck = false;
  world.network.run();
  EXPECT_TRUE(idle.ended);
  EXPECT_TRUE(slow.answers[id].closed);
  EXPECT_EQ(slow.answers[id].error, static_cast<uint32_t>(NGHTTP2_CANCEL));
}

TEST(Http2, AClientThatMustNotBeSilentIsDroppedDespiteOpenStreams) {
  World world(kHttp2);
  Http2Peer peer(world, alice());
  world.network.run();
  peer.send("GET", "/watch");
  world.network.run();
  world.site.open.at(0)->limit_silence(seconds(45));
  for (int i = 0; i < 3; i++) {
    peer.send("GET", "/hello");
    world.network.run();
    world.clock.pass(seconds(44));
    world.network.run();
    ASSERT_FALSE(peer.ended);
  }
  world.clock.pass(seconds(1));
  world.network.run();
  EXPECT_TRUE(peer.ended);
  EXPECT_EQ(world.site.gone, 1);
}

TEST(Http2, NoiseInsteadOfFramesEndsTheConnection) {
  World world(kHttp2);
  Peer peer(world);
  world.network.run();
  ASSERT_TRUE(peer.stream.tls().chose_http2());
  peer.stream.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n and more noise, which is no preface");
  world.network.run();
  EXPECT_TRUE(peer.ended);
  EXPECT_TRUE(world.site.requests.empty());
}

}  // namespace
}  // namespace coracle::http
