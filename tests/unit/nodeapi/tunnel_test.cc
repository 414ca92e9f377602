// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "api/network/agent_link.h"
#include "base/bytes.h"
#include "base/subscribers.h"
#include "client/cache.h"
#include "nodeapi/tunnel/agent_tunnel.h"
#include "nodeapi/tunnel/racing_stream.h"
#include "nodeapi/tunnel/tunnel_server.h"
#include "port/sim/world.h"

namespace coracle::nodeapi {
namespace {

using streams::Multiplexer;
using streams::TunnelFrame;

struct End final : port::StreamEvents {
  void on_connected() override { is_connected = true; }
  void on_bytes(std::string_view bytes) override { got += bytes; }
  void on_closed(std::string_view reason) override { why = reason; }
  std::unique_ptr<port::Stream> stream;
  std::string got;
  std::optional<std::string> why;
  bool is_connected = false;
};

struct Wire final : streams::TunnelTransport {
  void write(std::string_view bytes) override { pending += bytes; }
  size_t backlog() const override { return pending.size(); }
  void on_broken(std::string_view reason) override { why = reason; }
  std::string pending;
  std::string why;
};

std::string frame(TunnelFrame type, uint32_t id, std::string_view payload = {}) {
  std::string bytes(1, static_cast<char>(type));
  put_u32(bytes, id);
  put_u32(bytes, static_cast<uint32_t>(payload.size()));
  return bytes += payload;
}

// Two ends of a tunnel, and a listener behind the dialing one.
struct Tunnel final : streams::TunnelDialer, port::Acceptor {
  explicit Tunnel(uint64_t seed = 1) : world(seed) {}

  Result<std::unique_ptr<port::Stream>> dial(const streams::TunnelTarget& target,
                                             port::StreamEvents& events) override {
    return machine.network().connect(target.endpoint, events);
  }
  void on_accept(std::unique_ptr<port::Stream> stream) override {
    End& end = targets.emplace_back();
    end.stream = std::move(stream);
    end.stream->listen_to(end);
  }
  End& open(uint16_t port = 80) {
    End& end = clients.emplace_back();
    end.stream = opener.open({"n", {machine.address(), port}}, end);
    run(20);
    return end;
  }
  void carry(Wire& wire, Multiplexer& from, Multiplexer& to) {
    const std::string piece = wire.pending.substr(0, 1 + world.dice().roll() % 50'000);
    if (piece.empty()) return;
    wire.pending.erase(0, piece.size());
    to.receive(piece);
    if (wire.pending.empty()) from.on_drained();
  }
  void run(int steps) {
    for (int i = 0; i < steps; ++i) {
      carry(down, opener, dialer);
      carry(up, dialer, opener);
      world.run_for(milliseconds(5));
    }
  }

  port_sim::World world;
  port_sim::Machine& machine = world.machine();
  std::unique_ptr<port::Listener> listener =
      machine.network().listen({machine.address(), 80}, *this).value();
  Wire down;
  Wire up;
  Multiplexer opener{machine.clock(), down, nullptr};
  Multiplexer dialer{machine.clock(), up, this};
  std::deque<End> clients;
  std::deque<End> targets;
};

TEST(Multiplexer, DeliversEveryByteBeforeTheEndWhileAnotherStreamStalls) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Tunnel tunnel(seed);
    End& stalled = tunnel.open();
    End& lively = tunnel.open();
    std::string data(400'000, '\0');
    tunnel.machine.random().fill(data.data(), data.size());
    stalled.stream->pause_reading(true);
    for (End& target : tunnel.targets)
      target.stream->send(data);
    lively.stream->send(data);
    tunnel.run(400);
    EXPECT_TRUE(lively.got == data && tunnel.targets[1].got == data) << seed;
    EXPECT_EQ(stalled.got, "");
    tunnel.targets[0].stream->finish();
    stalled.stream->pause_reading(false);
    lively.stream.reset();
    tunnel.run(400);
    EXPECT_TRUE(stalled.got == data) << seed;
    EXPECT_TRUE(stalled.why && tunnel.targets[1].why);
    EXPECT_EQ(tunnel.opener.streams() + tunnel.dialer.streams(), 0u);
    EXPECT_EQ(tunnel.up.why + tunnel.down.why, "");
  }
}

TEST(Multiplexer, SendsTheRestOfAStreamThatWasFinishedAndDestroyed) {
  Tunnel tunnel;
  End& end = tunnel.open();
  end.stream->send(std::string(300'000, 'x'));
  end.stream->finish();
  end.stream.reset();
  tunnel.run(400);
  EXPECT_EQ(tunnel.targets[0].got.size(), 300'000u);
  EXPECT_TRUE(tunnel.targets[0].why);
}

TEST(Multiplexer, PassesOnWhyATargetWasNotReached) {
  Tunnel tunnel;
  const End& refused = tunnel.open(81);
  EXPECT_FALSE(refused.is_connected);
  EXPECT_EQ(refused.why, "connection refused");
}

TEST(Multiplexer, KeepsIdleStreamsButNoticesASilentPeer) {
  Tunnel tunnel;
  const End& end = tunnel.open();
  tunnel.run(20'000);
  EXPECT_FALSE(end.why);
  tunnel.world.run_for(seconds(26));
  EXPECT_EQ(end.why, "the other end of the tunnel does not respond");
}

TEST(Multiplexer, SendsNothingWithoutStreams) {
  Tunnel tunnel;
  tunnel.open().stream.reset();
  tunnel.run(20);
  tunnel.world.run_for(minutes(10));
  EXPECT_EQ(tunnel.up.pending + tunnel.down.pending + tunnel.up.why + tunnel.down.why, "");
}

TEST(Multiplexer, EndsWhenThePeerBreaksTheProtocol) {
  const std::string data = frame(TunnelFrame::kData, 1, std::string(16 * 1024, 'x'));
  std::string pings;
  for (int i = 0; i < 150'000; ++i)
    pings += frame(TunnelFrame::kPing, 0);
  for (const std::string& bytes :
       {frame(TunnelFrame::kOpen, 9, "other 10.0.0.1 22"), frame(TunnelFrame::kOpened, 1),
        frame(TunnelFrame::kCredit, 1, std::string("\1\0\0\0", 4)), frame(TunnelFrame::kCredit, 1),
        frame(TunnelFrame::kData, 1, std::string(20'000, 'x')),
        join({data, data, data, data, data}), pings}) {
    Tunnel tunnel;
    const End& end = tunnel.open();
    tunnel.opener.receive(frame(static_cast<TunnelFrame>(99), 1, "of a later release"));
    tunnel.run(2);
    ASSERT_EQ(tunnel.down.why, "");
    tunnel.opener.receive(bytes);
    tunnel.world.run_for(milliseconds(10));
    EXPECT_NE(tunnel.down.why, "") << hex(bytes.substr(0, 9));
    EXPECT_TRUE(end.why);
  }
}

struct Objects final : api::Client {
  void put(const api::Kind& kind, std::string_view text) {
    json::Tree tree;
    const auto change = cache.put(*api::seal(kind, *tree.parse(text), cache.version() + 1));
    feeds.notify(*change);
  }
  const api::State& state() const override { return cache; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds.add(std::move(on_change));
  }
  Handle submit(api::Call, api::AnswerCallback) override { return {}; }
  client::Cache cache;
  Subscribers<const api::Change&> feeds;
};

TEST(AgentTunnel, LeadsOnlyToThePodsOfItsNode) {
  Objects objects;
  objects.put(api::kNode, R"({"metadata":{"name":"n"},
    "spec":{"podCIDR":"10.42.1.0/24","podCIDRs":["10.42.1.0/24","fd42:0:0:1::/64"]},
    "status":{"addresses":[{"type":"InternalIP","address":"192.168.1.10"}]}})");
  objects.put(api::kPod, R"({"metadata":{"name":"host","namespace":"d"},
    "spec":{"hostNetwork":true,"containers":[{"ports":[{"containerPort":9443}]}]}})");
  objects.put(api::kPod, R"({"metadata":{"name":"liar","namespace":"d"},
    "spec":{"containers":[{"ports":[{"containerPort":22}]}]},"status":{"podIP":"192.168.1.1"}})");
  for (const port::Endpoint& to :
       {port::Endpoint{"10.42.1.2", 22}, {"fd42:0:0:1::2", 80}, {"192.168.1.10", 9443}})
    EXPECT_TRUE(is_pod_endpoint(objects.cache, "n", to)) << to.host;
  for (const char* host : {"10.42.1.1", "10.42.1.0", "10.42.2.2", "fd42:0:0:1::1", "192.168.1.10",
                           "192.168.1.1", "127.0.0.1", "localhost"})
    EXPECT_FALSE(is_pod_endpoint(objects.cache, "n", {host, 22})) << host;
}

struct Duplex final : http::Response, http::Site {
  void start(int code, std::span<const http::Header>) override { status = code; }
  void write(std::string_view bytes) override { written += bytes; }
  void finish() override { is_finished = true; }
  size_t backlog() const override { return 0; }
  bool upgrade(std::span<const http::Header>, http::Upgraded&) override {
    status = 200;
    return true;
  }
  void on_request(http::Request&&, http::Response&) override {}
  void on_drained(http::Response&) override {}
  void on_gone(http::Response&) override {}
  int status = 0;
  std::string written;
  bool is_finished = false;
};

TEST(TunnelServer, TakesATunnelOnlyForTheCertifiedNode) {
  port_sim::World world(1);
  Objects objects;
  const auto node = [&](std::string_view instance) {
    objects.put(api::kNode, join({R"({"metadata":{"name":"a","annotations":{)",
                                  R"("coracle.io/identity":"7","coracle.io/instance":")", instance,
                                  R"("}}})"}));
  };
  node("7.1-x");
  std::deque<Duplex> responses(1);
  TunnelServer server(responses.front(), objects, world.machine().clock());
  const auto connect = [&](std::string name, std::vector<std::string> groups) -> Duplex& {
    http::Request request;
    request.method = "CONNECT";
    request.headers = {{"coracle-instance", "1-x"}};
    request.peer = {true, std::move(name), std::move(groups), "01"};
    server.on_request(std::move(request), responses.emplace_back());
    return responses.back();
  };
  EXPECT_EQ(connect("admin", {"system:masters"}).status, 403);
  EXPECT_EQ(connect("system:node:a", {"coracle:identity:7"}).status, 403);
  EXPECT_EQ(connect("system:node:a", {"system:nodes", "coracle:identity:8"}).status, 401);
  End end;
  EXPECT_FALSE(server.dial({"a", {}}, end));
  const Duplex& first = connect("system:node:a", {"system:nodes", "coracle:identity:7"});
  const Duplex& second = connect("system:node:a", {"system:nodes", "coracle:identity:7"});
  EXPECT_TRUE(first.is_finished);
  EXPECT_FALSE(server.dial({"b", {}}, end));
  end.stream = server.dial({"a", {}}, end).value();
  EXPECT_NE(second.written, "");
  node("7.2-y");
  world.run_for(seconds(1));
  EXPECT_TRUE(second.is_finished && end.why);
}

// Each path is a port of one machine; 0 is one that fails at once.
struct Ports final : PathDialer {
  Ports(port_sim::Machine& at, std::vector<uint16_t> given)
      : machine(at),
        ports(std::move(given)) {}
  Result<std::unique_ptr<port::Stream>> dial(size_t path, port::StreamEvents& events) override {
    if (ports[path] == 0) return fail(Code::kUnavailable, "absent");
    return machine.network().connect({machine.address(), ports[path]}, events);
  }
  std::string on_failed(std::string_view why, bool timed_out) override {
    return std::string(timed_out ? "late" : why);
  }
  bool is_of_interest(size_t path, std::string_view) const override { return ports[path] != 0; }
  port_sim::Machine& machine;
  std::vector<uint16_t> ports;
};

TEST(RacingStream, EndsAsItsPlanSays) {
  const RacePlan::Path now{};
  const RacePlan::Path later{.delay = seconds(2)};
  const RacePlan::Path last{.delay = seconds(2), .is_last_resort = true};
  const RacePlan::Path again{.delay = {}, .repeats = true};
  const auto race = [](const RacePlan& plan, std::vector<uint16_t> ports) {
    Tunnel tunnel;
    End end;
    const RacingStream stream(tunnel.machine.clock(),
                              std::make_unique<Ports>(tunnel.machine, std::move(ports)), plan, end);
    const Mono began = tunnel.world.now();
    tunnel.world.run_until([&] { return end.why || (end.is_connected && !plan.awaits_bytes); },
                           seconds(10));
    return join({end.why.value_or("connected"), " ",
                 std::to_string((tunnel.world.now() - began).seconds())});
  };
  EXPECT_EQ(race({{now, later}, {}}, {81, 80}), "connected 0");
  EXPECT_EQ(race({{now, later}, {}}, {0, 81}), "connection refused 0");
  EXPECT_EQ(race({{again, last}, {}}, {0, 80}), "connected 2");
  EXPECT_EQ(race({{again, last}, {}}, {81, 80}), "connection refused 0");
  EXPECT_EQ(race({{again}, {}}, {0}), "late 4");
  EXPECT_EQ(race({{now}, {}, true}, {80}), "late 4");
  // The first bytes may wait behind other streams of a tunnel on a slow link.
  EXPECT_EQ(race({{{.delay = {}, .is_tunnel = true}}, {}, true}, {80}), "connected 10");
}

TEST(Heartbeats, OnlyASlowOneLengthensTheGracePeriod) {
  const auto grace = [](std::string_view value) {
    json::Tree tree;
    const json::Node node = tree.make_object();
    node.object("metadata").object("annotations").set(api::kHeartbeatAnnotation, value);
    return api::heartbeat_grace(node).seconds();
  };
  for (const char* value : {"", "15", "1", "-5", "soon"})
    EXPECT_EQ(grace(value), 40) << value;
  EXPECT_EQ(grace("120"), 300);
  EXPECT_EQ(grace("18446744073709551615"), 1500);
}

}  // namespace
}  // namespace coracle::nodeapi
