// SPDX-License-Identifier: GPL-2.0-or-later

#include "streams/relay.h"

#include <gtest/gtest.h>

#include "tests/unit/streams/session_fixture.h"

namespace coracle::streams {

namespace {

constexpr const char* kSwitching = "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n";

class RelayTest : public SessionTest {
 protected:
  void open(const std::vector<http::Header>* headers = nullptr) {
    session_ =
        open_relay({machine_.clock(), machine_.network(), request_, response_, owner_, headers},
                   {server_.at, nullptr}, "/exec/ns/web/main?command=ls");
    settle();
  }
  void answer(const std::string& bytes) {
    server_.received.clear();
    server_.stream->send(bytes);
    settle();
  }
};

TEST_F(RelayTest, PassesOnTheHandshakeWithoutCredentialsAndThenBytes) {
  open();
  EXPECT_TRUE(server_.received.starts_with("GET /exec/ns/web/main?command=ls HTTP/1.1\r\n"));
  EXPECT_NE(server_.received.find("sec-websocket-key: dGhl"), std::string::npos);
  EXPECT_EQ(server_.received.find("secret"), std::string::npos);
  answer(join({kSwitching, "early"}));
  ASSERT_EQ(response_.headers["upgrade"], "websocket");
  world_.run_for(minutes(10));  // An idle session has no time-out.
  response_.input->on_bytes("input");
  answer(" late");
  EXPECT_EQ(server_.received, "input");
  EXPECT_EQ(response_.sent, "early late");
  server_.stream->finish();
  settle();
  EXPECT_TRUE(response_.is_finished && owner_.is_over);
}

TEST_F(RelayTest, SendsOneHostHeader) {
  const std::vector<http::Header> headers = {{"host", "api.shop.svc"}};
  open(&headers);
  EXPECT_EQ(server_.received.substr(server_.received.find("host:")), "host: api.shop.svc\r\n\r\n");
}

TEST_F(RelayTest, ReportsTheStatusOfARefusal) {
  open();
  answer("HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n");
  answer("12\r\n{\"message\":\"gone\"}\r\n0\r\n\r\n");
  EXPECT_EQ(owner_.failure.code, Code::kNotFound);
  EXPECT_EQ(owner_.failure.message, "gone");
  EXPECT_FALSE(response_.is_finished);
}

TEST_F(RelayTest, GivesUpOnASilentNode) {
  open();
  world_.run_for(seconds(14));
  EXPECT_EQ(owner_.failure.message, "");
  world_.run_for(seconds(1));
  EXPECT_EQ(owner_.failure.message, "cannot reach the node of this pod: request timed out");
}

TEST_F(RelayTest, LimitsTheHeaderAndTheBodyOfAResponse) {
  open();
  answer("HTTP/1.1 101 OK\r\nx: " + std::string(33'000, 'x'));
  EXPECT_TRUE(owner_.failure.message.ends_with("exceeds 32 KiB"));
  open();
  answer("HTTP/1.1 200 OK\r\n\r\n" + std::string(33'000, 'x'));
  EXPECT_EQ(owner_.failure.message, "the node of this pod sent an invalid response");
}

TEST_F(RelayTest, ASlowSidePausesTheOther) {
  open();
  response_.is_full = true;
  answer(join({kSwitching, "a"}));
  answer("b");
  ASSERT_EQ(response_.sent, "a");
  response_.is_full = false;
  session_->on_drained();
  server_.stream->pause_reading(true);
  response_.input->on_bytes(std::string(1 << 20, 'x'));
  settle();
  EXPECT_EQ(response_.sent, "ab");
  EXPECT_TRUE(response_.is_paused);
  server_.stream->pause_reading(false);
  world_.run_for(seconds(10));
  EXPECT_FALSE(response_.is_paused);
}

TEST_F(RelayTest, DeliversTheInputOfAClientThatHasLeft) {
  open();
  answer(kSwitching);
  server_.stream->pause_reading(true);
  response_.input->on_bytes(std::string(1 << 20, 'x'));
  FakeOwner keeper;
  ASSERT_TRUE(session_->detach(keeper));
  world_.run_for(seconds(30));
  EXPECT_FALSE(keeper.is_over);
  server_.stream->pause_reading(false);
  world_.run_for(seconds(10));
  EXPECT_EQ(server_.received.size(), 1U << 20);
  EXPECT_TRUE(keeper.is_over);
}

}  // namespace

}  // namespace coracle::streams
