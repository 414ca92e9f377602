// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/channels.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::streams {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kPing = "\x89\x00"sv;
constexpr std::string_view kFirstMessage = "\x82\x01\x01"sv;
constexpr std::string_view kPong = "\x8a\x80\0\0\0\0"sv;

class WebSocketStart : public testing::Test, http::Response, ChannelEvents {
 protected:
  void open(std::string_view protocol) {
    channels = make_channels({Way::kWebSocket, protocol, {}}, {true, true, true, true, false},
                             *this, world.machine().clock(), *this);
    channels->open();
  }

  port_sim::World world{1};
  std::unique_ptr<Channels> channels;
  std::string sent;
  std::string events;

 private:
  void start(int, std::span<const http::Header>) override {}
  void write(std::string_view bytes) override { sent += bytes; }
  void finish() override {}
  size_t backlog() const override { return 0; }
  void on_channel(Channel, std::string_view bytes) override { events += bytes; }
  void on_channel_end(Channel) override {}
  void on_channels_ready() override { events += "ready "; }
  void on_channels_broken() override { events += "broken "; }
};

TEST_F(WebSocketStart, AClientThatIsNotScheduledGetsNoMessageBeforeItHasItsStreams) {
  open("v5.channel.k8s.io");
  world.run_for(seconds(2));
  channels->on_bytes(kPong);
  world.run_for(milliseconds(20));
  EXPECT_EQ(sent, kPing);
  EXPECT_EQ(events, "");
  world.run_for(milliseconds(10));
  EXPECT_EQ(sent.substr(kPing.size()), kFirstMessage);
  EXPECT_EQ(events, "ready ");
}

TEST_F(WebSocketStart, InputEndsTheWait) {
  open("v5.channel.k8s.io");
  channels->on_bytes("\x82\x83\0\0\0\0\0hi"sv);
  world.run_for(seconds(10));
  EXPECT_EQ(events, "ready hi");
}

TEST_F(WebSocketStart, AClientThatAnswersNoPingIsServedLater) {
  open("v5.channel.k8s.io");
  world.run_for(seconds(6));
  EXPECT_EQ(events, "ready ");
}

TEST_F(WebSocketStart, OlderProtocolsDoNotWait) {
  open("v4.channel.k8s.io");
  EXPECT_EQ(sent, kFirstMessage);
  EXPECT_EQ(events, "ready ");
}

TEST_F(WebSocketStart, ACloseIsAnsweredOnce) {
  open("v4.channel.k8s.io");
  channels->on_bytes("\x88\x80\0\0\0\0"sv);
  channels->finish();
  EXPECT_EQ(sent.substr(kFirstMessage.size()), "\x88\x02\x03\xe8");
  EXPECT_EQ(events, "ready broken ");
}

TEST_F(WebSocketStart, Base64IsDecodedAcrossFramesAndItsErrorsAreNoNormalEnd) {
  open("v4.base64.channel.k8s.io");
  sent.clear();
  channels->on_bytes(
      "\x01\x83\0\0\0\0"
      "0aG"
      "\x80\x86\0\0\0\0"
      "VsbG8="sv);
  EXPECT_EQ(events, "ready hello");
  channels->send(Channel::kError, "hi");
  channels->on_bytes(
      "\x81\x83\0\0\0\0"
      "0aG"sv);
  EXPECT_EQ(sent,
            "\x81\x05"
            "2aGk=\x88\x02\x03\xea");
}

}  // namespace
}  // namespace coracle::streams
