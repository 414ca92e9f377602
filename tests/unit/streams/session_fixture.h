// SPDX-License-Identifier: GPL-2.0-or-later
// The two ends of a session: the client's Response, and a TCP server on a simulated network.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "port/sim/world.h"
#include "streams/session.h"

namespace coracle::streams {

struct FakeResponse final : http::Response {
  void start(int, std::span<const http::Header>) override { ADD_FAILURE(); }
  void write(std::string_view bytes) override {
    EXPECT_FALSE(is_finished);
    sent += bytes;
  }
  void finish() override { EXPECT_FALSE(std::exchange(is_finished, true)); }
  size_t backlog() const override { return is_full ? limits::kSendBufferBytesMax : 0; }
  bool upgrade(std::span<const http::Header> fields, http::Upgraded& to) override {
    for (const http::Header& each : fields)
      headers[each.name] = each.value;
    input = &to;
    return true;
  }
  void pause(bool paused) override { is_paused = paused; }

  std::map<std::string, std::string> headers;
  http::Upgraded* input = nullptr;
  std::string sent;
  bool is_full = false;
  bool is_paused = false;
  bool is_finished = false;
};

struct FakeOwner final : SessionOwner {
  void on_session_over() override { is_over = true; }
  void on_session_failed(const Error& why) override { failure = why; }

  bool is_over = false;
  Error failure;
};

struct FakeServer final : port::Acceptor, port::StreamEvents {
  explicit FakeServer(port_sim::Machine& machine)
      : at{machine.address(), 80},
        listener(machine.network().listen(at, *this).value()) {}
  void on_accept(std::unique_ptr<port::Stream> accepted) override {
    stream = std::move(accepted);
    stream->listen_to(*this);
  }
  void on_bytes(std::string_view bytes) override { received += bytes; }
  void on_closed(std::string_view) override {}

  const port::Endpoint at;
  std::unique_ptr<port::Listener> listener;
  std::unique_ptr<port::Stream> stream;
  std::string received;
};

class SessionTest : public testing::Test {
 protected:
  SessionTest() {
    request_.method = "GET";
    request_.headers = {{"connection", "Upgrade"},
                        {"upgrade", "websocket"},
                        {"authorization", "Bearer secret"},
                        {"sec-websocket-version", "13"},
                        {"sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ=="},
                        {"sec-websocket-protocol", "v9.channel.k8s.io, v4.channel.k8s.io"}};
  }
  void settle() { world_.run_for(milliseconds(500)); }

  port_sim::World world_{3};
  port_sim::Machine& machine_ = world_.machine();
  FakeServer server_{world_.machine("server")};
  http::Request request_;
  FakeResponse response_;
  FakeOwner owner_;
  std::unique_ptr<Session> session_;
};

}  // namespace coracle::streams
