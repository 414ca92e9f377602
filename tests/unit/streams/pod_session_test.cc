// SPDX-License-Identifier: GPL-2.0-or-later
// exec and port-forward over the channels of a WebSocket.
#include <utility>

#include <gtest/gtest.h>

#include "api/client.h"
#include "tests/unit/streams/session_fixture.h"

namespace coracle::streams {

namespace {

enum ChannelNumber : char { kStdin, kStdout, kStderr, kExitStatus, kTerminalSize };

struct Process {
  port::CommandEvents* events = nullptr;  // null unless it runs
  std::string unread;
  std::pair<int, int> size;
  bool is_input_closed = false;
  bool is_paused = false;
};

class FakeCommand final : public port::Command {
 public:
  explicit FakeCommand(Process& process) : process_(process) {}
  ~FakeCommand() override { process_.events = nullptr; }
  void send(std::string bytes) override { process_.unread += bytes; }
  void close_input() override { process_.is_input_closed = true; }
  size_t queued() const override { return process_.unread.size(); }
  void resize(uint16_t columns, uint16_t rows) override { process_.size = {columns, rows}; }
  void pause_output(bool paused) override { process_.is_paused = paused; }

 private:
  Process& process_;
};

class PodSessionTest : public SessionTest, api::PodStreams {
 protected:
  void TearDown() override { session_.reset(); }
  Place place() {
    json::Tree tree;
    const json::Node pod = *tree.parse(R"({"metadata":{"name":"web","namespace":"a","uid":"u"}})");
    return {machine_.clock(), *this, *api::seal(api::kPod, pod, 1), request_, response_, owner_};
  }
  Result<> exec(const std::string& container = "main", bool terminal = false) {
    session_ = TRY(open_command(place(), {container, {"cat"}, true, true, true, terminal}));
    return {};
  }
  // In short frames, with a mask of zeros.
  void send(char channel, std::string_view bytes) {
    for (size_t at = 0; at < bytes.size(); at += 100) {
      const std::string_view part = bytes.substr(at, 100);
      const std::string head{'\x82', static_cast<char>(0x81 + part.size()), 0, 0, 0, 0, channel};
      response_.input->on_bytes(join({head, part}));
    }
    settle();
  }
  std::string received(char channel) const {
    std::string all;
    for (std::string_view rest = response_.sent; !rest.empty();) {
      const auto byte = [&rest](size_t at) -> size_t { return static_cast<uint8_t>(rest[at]); };
      const size_t head = byte(1) == 126 ? 4 : 2;
      const size_t size = head == 4 ? byte(2) << 8 | byte(3) : byte(1);
      if (byte(0) == 0x82 && rest[head] == channel) all += rest.substr(head + 1, size - 1);
      rest.remove_prefix(head + size);
    }
    return all;
  }

  Process process_;
  std::string dialed_;

 private:
  Result<> check(const api::Object&, const api::PodCommand& command) const override {
    return command.container == "main" ? Result<>() : fail(Code::kBadRequest, "no container");
  }
  Result<std::unique_ptr<port::Command>> run(const api::Object&,
                                             const api::PodCommand&,
                                             port::CommandEvents& events) override {
    process_.events = &events;
    return std::unique_ptr<port::Command>(std::make_unique<FakeCommand>(process_));
  }
  Result<std::unique_ptr<port::Stream>> connect(const api::Object&,
                                                const port::Endpoint& to,
                                                port::StreamEvents& events) override {
    dialed_ += to.host + " ";
    return machine_.network().connect({server_.at.host, to.port}, events);
  }
};

TEST_F(PodSessionTest, RefusalsComeBeforeTheUpgrade) {
  const auto refusal = [](const Result<>& opened) { return opened ? "" : opened.error().message; };
  EXPECT_EQ(refusal(exec("other")), "no container");
  request_.headers.back().value = "v9";
  EXPECT_TRUE(refusal(exec()).ends_with("client supports [v9]"));
  request_.headers.clear();
  EXPECT_EQ(refusal(exec()), "Upgrade request required");
  EXPECT_EQ(response_.input, nullptr);
}

TEST_F(PodSessionTest, ACommandGetsEarlyInputAndReportsItsExitCode) {
  ASSERT_TRUE(exec());
  EXPECT_EQ(response_.headers["sec-websocket-protocol"], "v4.channel.k8s.io");
  send(kStdin, "in");
  ASSERT_EQ(process_.unread, "in");
  process_.events->on_output(false, "out");
  process_.events->on_output(true, "error");
  process_.events->on_command_over({true, 3, {}});
  EXPECT_NE(process_.events, nullptr);  // It is not destroyed inside its event.
  settle();
  EXPECT_EQ(received(kStdout), "out");
  EXPECT_EQ(received(kStderr), "error");
  EXPECT_TRUE(received(kExitStatus).ends_with(R"([{"reason":"ExitCode","message":"3"}]}})"));
  EXPECT_TRUE(response_.is_finished && owner_.is_over);
}

TEST_F(PodSessionTest, ASlowSidePausesTheOther) {
  ASSERT_TRUE(exec());
  send(kStdin, std::string(65'535, 'x'));
  EXPECT_FALSE(response_.is_paused);
  send(kStdin, "x");
  EXPECT_TRUE(response_.is_paused);
  process_.unread.clear();
  process_.events->on_input_taken();
  EXPECT_FALSE(response_.is_paused);
  response_.is_full = true;
  process_.events->on_output(false, "out");
  EXPECT_TRUE(process_.is_paused);
  session_->on_drained();
  EXPECT_FALSE(process_.is_paused);
}

TEST_F(PodSessionTest, ATerminalIsResizedAndEndsWithItsClient) {
  ASSERT_TRUE(exec("main", true));
  send(kTerminalSize, R"({"Width":70000,)");
  send(kTerminalSize, R"("Height":24})");
  EXPECT_EQ(process_.size, std::pair(65'535, 24));
  EXPECT_FALSE(session_->detach(owner_));
}

TEST_F(PodSessionTest, ACommandOutlivesItsClientFor64MiBOfOutput) {
  ASSERT_TRUE(exec());
  settle();
  FakeOwner keeper;
  ASSERT_TRUE(session_->detach(keeper));
  EXPECT_TRUE(process_.is_input_closed);
  for (int i = 0; i < 64; ++i)
    process_.events->on_output(false, std::string(1 << 20, 'y'));
  settle();
  EXPECT_FALSE(keeper.is_over);
  process_.events->on_output(false, "y");
  settle();
  EXPECT_TRUE(keeper.is_over);
  EXPECT_EQ(received(kStdout), "");
}

// Each port has a channel for data and one for errors. Both begin with its number.
TEST_F(PodSessionTest, APortIsForwardedThoughAnotherIsClosed) {
  session_ = open_port_forward(place(), {80, 81}).value();
  send(0, "request");
  ASSERT_EQ(server_.received, "request");
  EXPECT_EQ(dialed_, "127.0.0.1 127.0.0.1 ::1 ");
  EXPECT_TRUE(received(3).substr(2).starts_with("error forwarding port 81 to pod u"));
  EXPECT_FALSE(owner_.is_over);
  server_.stream->send("response");
  server_.stream->finish();
  settle();
  EXPECT_EQ(received(0), std::string("\x50\0response", 10));
  EXPECT_TRUE(owner_.is_over);
}

}  // namespace

}  // namespace coracle::streams
