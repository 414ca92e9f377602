// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "control/stop_control.h"
#include "tests/unit/control/control_client.h"

namespace coracle::control {
namespace {

using Words = std::vector<std::string>;

struct ControlServerTest : ::testing::Test, ControlSite {
  void SetUp() override { ASSERT_TRUE(server.listen(world.machine().network(), kSocketPath)); }
  void on_command(uint64_t given, const Words& words) override {
    token = given;
    commands.push_back(words);
  }

  port_sim::World world{1};
  ControlServer server{*this};
  uint64_t token = 0;
  std::vector<Words> commands;
};

TEST_F(ControlServerTest, TakesOneCommandInPiecesAndAnswersLater) {
  ControlClient client(world, R"({"words":["image",)");
  client.stream->send("\"a b\"]}\n");
  world.run_for(seconds(1));
  client.stream->send("{\"words\":[\"second\"]}\n");
  world.run_for(seconds(1));
  EXPECT_EQ(commands, std::vector<Words>{Words({"image", "a b"})});
  EXPECT_TRUE(server.notify(token, {.done = 1, .total = 2}));
  server.answer(token, fail(Code::kIo, "two\nlines"));
  world.run_for(seconds(1));
  EXPECT_EQ(client.received, R"({"warning":"","done":1,"total":2}
{"ok":false,"text":"two\nlines"}
)");
  EXPECT_TRUE(client.is_closed);
}

TEST_F(ControlServerTest, ACommandThatIsRefusedAsTooLongDoesNotRun) {
  const ControlClient client(world, R"({"words":[")" + std::string(200'000, 'x') + "\"]}\n");
  EXPECT_EQ(client.received, "{\"ok\":false,\"text\":\"the command is too long\"}\n");
  EXPECT_EQ(commands.size(), 0u);
}

TEST_F(ControlServerTest, ClientsThatLeaveMakeRoomForOthers) {
  std::vector<std::unique_ptr<ControlClient>> clients(17);
  for (auto& client : clients)
    client = std::make_unique<ControlClient>(world, "not JSON\n");
  EXPECT_EQ(commands, std::vector<Words>(16));
  EXPECT_TRUE(clients.back()->is_closed);
  clients.clear();
  world.run_for(seconds(1));
  EXPECT_FALSE(server.notify(token, {}));
  EXPECT_FALSE(ControlClient(world, "{}\n").is_closed);
}

TEST_F(ControlServerTest, ProgressDoesNotPileUpForAClientThatDoesNotRead) {
  ControlClient client(world, "{}\n");
  client.stream->pause_reading(true);
  for (uint64_t done = 0; done < 100'000; ++done)
    server.notify(token, {.done = done});
  server.notify(token, {.warning = "kept"});
  client.stream->pause_reading(false);
  world.run_for(seconds(10));
  EXPECT_LT(client.received.size(), 1'000'000u);
  EXPECT_NE(client.received.find("kept"), std::string::npos);
}

TEST(StopControl, TheGracePeriodIsBetweenZeroAndTenMinutes) {
  EXPECT_EQ(parse_shutdown_grace_period("")->ms(), 30'000);
  EXPECT_EQ(parse_shutdown_grace_period("0")->ms(), 0);
  EXPECT_EQ(parse_shutdown_grace_period("10m")->ms(), 600'000);
  for (const char* text : {"601s", "-1s", "soon"})
    EXPECT_FALSE(parse_shutdown_grace_period(text)) << text;
}

}  // namespace
}  // namespace coracle::control
