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

}  // namespace
}  // namespace coracle::streams
