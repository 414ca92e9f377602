// SPDX-License-Identifier: GPL-2.0-or-later
// A connection is dropped from outside at each point of a conversation: between any two turns, and
// from inside each call to the Site. `make test` also runs this under AddressSanitizer.
#include <set>

#include <gtest/gtest.h>

#include "http/duplex.h"
#include "tests/unit/http/http2_peer.h"

namespace coracle::http {
namespace {

enum class Conversation : uint8_t { kHttp1, kUpgrade, kHttp2, kDuplex };
enum class Cause : uint8_t { kNewCa, kEviction, kStop };

// Checks that each Response ends exactly once, and is not mentioned afterwards.
class DroppingWorld final : public World, Site, Upgraded {
 public:
  DroppingWorld(Conversation conversation, Cause cause, int point)
      : World(conversation >= Conversation::kHttp2, budget::kMemoryBytesMin),
        cause_(cause),
        points_left_(point) {
    server.stop_accepting();
    own_.emplace(clock, budget, static_cast<Site&>(*this));
    own_->use_tls(server_tls);
    EXPECT_TRUE(own_->listen(network, {"127.0.0.1", kPort}));
    network.piece_bytes = 30'000;
  }

  void run() {
    for (bool is_busy = true; is_busy;) {
      pass_point();
      is_busy = network.turn() || answer_one();
    }
  }
  bool has_dropped() const { return points_left_ < 0; }
  void expect_nothing_left() {
    network.run();
    hog_.close();
    EXPECT_TRUE(live_.empty());
    EXPECT_EQ(own_->connections(), 0u);
    EXPECT_EQ(budget.memory.used(), 0u);
  }

 private:
  void pass_point() {
    if (points_left_-- != 0) return;
    if (cause_ == Cause::kStop) return own_->stop_accepting();
    if (cause_ == Cause::kNewCa) return use_other_ca();
    hog_.open(budget.memory, budget::user_owner("alice"));
    hog_.force(budget::kMemoryBytesMin);
  }
  void use_other_ca() {
    own_->use_tls(make_tls_server({.certificate_pem = testing_certificates::kServer,
                                   .key_pem = testing_certificates::kServerKey,
                                   .client_ca_pem = testing_certificates::kServer,
                                   .http2 = offers_http2},
                                  random)
                      .value());
  }
  void finish(Response& response) {
    live_.erase(&response);
    response.finish();
  }
  bool answer_one() {
    if (held_.empty()) return false;
    Response& response = **held_.begin();
    held_.erase(held_.begin());
    response.start(200, {});
    response.write("late");
    finish(response);
    return true;
  }

  std::optional<budget::Owner> identify(const Request&) override {
    return budget::user_owner("alice");
  }
  void on_request(Request&& request, Response& response) override {
    EXPECT_TRUE(live_.insert(&response).second);
    pass_point();
    if (request.path == "/held") return static_cast<void>(held_.insert(&response));
    if (request.path == "/" && response.upgrade({}, *this)) {
      upgraded_ = &response;
      return;
    }
    response.start(200, {});
    response.write(std::string(request.path == "/long" ? 100'000 : 10, 'x'));
    pass_point();
    if (request.path != "/long") finish(response);
  }
  void on_drained(Response& response) override {
    ASSERT_TRUE(live_.contains(&response));
    pass_point();
    if (&response != upgraded_) finish(response);
  }
  void on_gone(Response& response) override {
    EXPECT_EQ(live_.erase(&response), 1u);
    held_.erase(&response);
    pass_point();
  }
  void on_bytes(std::string_view bytes) override {
    ASSERT_TRUE(live_.contains(upgraded_));
    pass_point();
    upgraded_->write(bytes);
  }

  const Cause cause_;
  int points_left_;
  budget::Reservation hog_;
  std::set<Response*> live_;
  std::set<Response*> held_;
  Response* upgraded_ = nullptr;
  std::optional<Server> own_;
};

void converse_in_http1(DroppingWorld& world, Conversation conversation) {
  Peer peer(world, alice());
  while (!peer.open && !peer.ended && world.network.turn()) {
  }
  if (conversation == Conversation::kUpgrade) {
    peer.stream.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n" + std::string(70'000, 'u'));
  } else {
    peer.stream.write("POST /post HTTP/1.1\r\nHost: a\r\nContent-Length: 70000\r\n\r\n" +
                      std::string(70'000, 'b'));
    for (const std::string path : {"/held", "/long", "/short"})
      peer.stream.write("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
  }
  world.run();
}

void converse_in_http2(DroppingWorld& world, Conversation conversation) {
  Http2Peer peer(world, alice());
  if (conversation == Conversation::kDuplex) {
    peer.send_fields({{":method", "CONNECT"}, {":authority", std::string(kDuplexAuthority)}},
                     std::string(70'000, 'd'));
  } else {
    peer.send("POST", "/post", std::string(70'000, 'b'));
    for (const char* path : {"/held", "/long", "/short", "/long"})
      peer.send("GET", path);
  }
  world.run();
}

class Drop : public testing::TestWithParam<std::tuple<Conversation, Cause>> {};

TEST_P(Drop, AtAnyPointEndsEachResponseOnceAndFreesItsMemory) {
  const auto [conversation, cause] = GetParam();
  int point = 0;
  for (bool has_dropped = true; has_dropped; ++point) {
    SCOPED_TRACE(point);
    DroppingWorld world(conversation, cause, point);
    if (world.offers_http2) {
      converse_in_http2(world, conversation);
    } else {
      converse_in_http1(world, conversation);
    }
    has_dropped = world.has_dropped();
    world.expect_nothing_left();
  }
  EXPECT_GT(point, 10);
}

INSTANTIATE_TEST_SUITE_P(
    All,
    Drop,
    testing::Combine(testing::Values(Conversation::kHttp1,
                                     Conversation::kUpgrade,
                                     Conversation::kHttp2,
                                     Conversation::kDuplex),
                     testing::Values(Cause::kNewCa, Cause::kEviction, Cause::kStop)));

}  // namespace
}  // namespace coracle::http
