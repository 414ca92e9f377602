// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/mesh.h"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "port/sim/dice.h"

namespace coracle::node {
namespace {

// The relays 0, 1 and 2, and agents behind NAT. A session works unless it is cut, and a Pod's
// packet follows the allowed ranges of the planned links, as WireGuard has it.
struct MeshModel {
  static constexpr size_t kNodes = 6;
  using Pair = std::pair<size_t, size_t>;

  explicit MeshModel(uint64_t seed = 1, bool metered = false) : dice(seed), is_metered(metered) {
    for (size_t i = 0; i < kNodes; ++i)
      start_daemon(i);
    run(10);
  }
  static Networks pods(size_t i) { return *parse_networks("10.42." + std::to_string(i) + ".0/24"); }
  static PeerId id(size_t i) { return peer_id(pods(i)); }
  static size_t index(PeerId of) { return (of - id(0)) / (id(1) - id(0)); }
  MeshNode node(size_t i) const {
    return {id(i),
            pods(i),
            {{static_cast<char>(i + 1)}, 51820, 1, is_metered && i >= 3},
            i < 3,
            i >= 3};
  }
  port::WireGuardState state(size_t i) const {
    port::WireGuardState all;
    for (const PlannedPeer& peer : plans[i].peers)
      all.peers.push_back(peer.settings);
    return all;
  }
  void start_daemon(size_t i) {
    std::vector<MeshNode> peers;
    for (size_t other = 0; other < kNodes; ++other) {
      if (other == i) continue;
      peers.push_back(node(other));
      peers.back().is_beside = i < 3 && other < 3;
      if (i >= 3 && other >= 3) peers.back().first_relay = id(0);
    }
    meshes[i].emplace().configure(now, node(i), peers, 1420);
    meshes[i]->adopt(state(i));
  }
  size_t hop(size_t from, size_t to) const {
    for (const PlannedPeer& peer : plans[from].peers) {
      if (std::ranges::count(peer.settings.allowed, pods(to).primary()) > 0) return index(peer.id);
    }
    return from;
  }
  bool is_linked(size_t a, size_t b) const {
    return a != b && !cut.contains({a, b}) && !cut.contains({b, a});
  }
  bool deliver(size_t from, size_t to) {
    for (size_t at = from, hops = 0; at != to; ++hops) {
      const size_t next = hop(at, to);
      traffic[at].sent.push_back(pods(to).primary().address);
      if (hops == kNodes || !is_linked(at, next) || hop(next, from) != at) return false;
      traffic[at = next].received.push_back(pods(from).primary().address);
    }
    return true;
  }
  bool ping(size_t from, size_t to) { return deliver(from, to) && deliver(to, from); }
  void exchange(size_t from) {
    if (meshes[from]->needs_sync()) {
      meshes[from]->take_plan(plans[from] = {});
      meshes[from]->on_state(now, state(from));
    }
    for (const OutgoingMessage& each : meshes[from]->take_messages()) {
      const size_t to = index(each.next_hop);
      const std::string bytes = each.message.encode();
      ++messages[{from, to}];
      if (meshes[to] && is_linked(from, to) && bytes.size() + 28 <= path_mtu &&
          dice.roll() % 100 >= loss)
        meshes[to]->on_message(now, id(from), *PathMessage::decode(bytes));
    }
  }
  // Returns the number of pings that failed.
  int run(int length, const std::vector<Pair>& flows = {}) {
    int failed = 0;
    for (int second = 0; second < length; ++second) {
      now = now + seconds(1);
      for (const auto& [from, to] : flows)
        failed += ping(from, to) ? 0 : 1;
      for (size_t i = 0; i < kNodes; ++i) {
        if (meshes[i]) meshes[i]->tick(now, std::exchange(traffic[i], {}), true);
      }
      for (size_t i = 0; i < 6 * kNodes; ++i) {
        if (meshes[i % kNodes]) exchange(i % kNodes);
      }
    }
    return failed;
  }
  int64_t keepalives(size_t i) const {
    return std::ranges::count_if(plans[i].peers, [](const PlannedPeer& peer) {
      return peer.settings.keepalive_seconds > 0;
    });
  }

  port_sim::Dice dice;
  const bool is_metered;
  Mono now;
  std::optional<Mesh> meshes[kNodes];
  DevicePlan plans[kNodes];
  port::RecentTraffic traffic[kNodes];
  std::set<Pair> cut;
  std::map<Pair, int> messages;
  uint64_t loss = 0;  // of messages, in percent
  size_t path_mtu = 1420;
};

TEST(Mesh, GoesDirectWhileInUseAndIsSilentWhenIdle) {
  MeshModel model;
  EXPECT_EQ(model.hop(3, 4), 0u);
  EXPECT_EQ(model.run(10, {{3, 4}}), 0);
  EXPECT_EQ(model.hop(3, 4), 4u);
  EXPECT_EQ(model.keepalives(3), 4);
  model.run(130);
  EXPECT_LT(model.hop(3, 4), 3u);
  EXPECT_EQ(model.keepalives(3), 3);
  model.messages.clear();
  model.run(600);
  for (const auto& [pair, count] : model.messages) {
    EXPECT_NE(pair.first < 3, pair.second < 3);
    EXPECT_LE(count, 20);
  }
  EXPECT_TRUE(model.ping(4, 3));
}

TEST(Mesh, KeepsItsPathsWhileDaemonsAreDownAndWhenTheyReturn) {
  MeshModel model;
  model.cut = {{3, 4}, {3, 0}};
  const std::vector<MeshModel::Pair> flows = {{3, 4}, {3, 5}, {0, 3}};
  model.run(30, flows);
  for (size_t i = 0; i < MeshModel::kNodes; ++i) {
    model.meshes[i].reset();
    EXPECT_EQ(model.run(60, flows), 0) << i;
    model.start_daemon(i);
    EXPECT_EQ(model.run(30, flows), 0) << i;
  }
}

TEST(Mesh, HealsWithin30SecondsWhereverOneRelayOrNoneIsNeeded) {
  for (uint64_t seed = 0; seed < 12; ++seed) {
    MeshModel model(seed, seed % 2 == 1);
    const auto any = [&] { return model.dice.roll() % MeshModel::kNodes; };
    for (int round = 0; round < 8; ++round) {
      model.cut.clear();
      for (int i = 0; i < 10; ++i)
        model.cut.insert({any(), any()});
      model.start_daemon(any());
      model.loss = 10;
      const std::vector<MeshModel::Pair> flows = {{any(), any()}, {any(), any()}, {any(), any()}};
      model.run(20, flows);
      model.loss = 0;
      model.run(10, flows);
      for (const auto& [from, to] : flows) {
        bool is_possible = model.is_linked(from, to);
        for (size_t relay = 0; relay < 3; ++relay)
          is_possible = is_possible || (model.is_linked(from, relay) && model.is_linked(relay, to));
        EXPECT_TRUE(!is_possible || model.ping(from, to))
            << seed << " " << round << ": " << from << " to " << to;
      }
      model.run(model.is_metered ? 0 : 200, flows);  // The pauses between attempts grow.
    }
  }
}

TEST(Mesh, AMeteredNodeKeepsTwoLivingRelaysAndProbesRarely) {
  MeshModel model(1, true);
  model.messages.clear();
  for (int minute = 0; minute < 60; ++minute) {
    EXPECT_EQ(model.run(1, {{3, 4}}), 0);
    model.run(59);
  }
  EXPECT_EQ((model.messages[{3, 4}] + model.messages[{3, 2}]), 0);
  EXPECT_LE((model.messages[{3, 0}]), 20);
  model.cut = {{3, 0}};
  model.run(660);
  EXPECT_EQ(model.keepalives(3), 2);
  EXPECT_EQ(model.plans[3].peers[0].settings.keepalive_seconds, 0);
}

TEST(Mesh, FollowsThePathMtuDownAndUp) {
  MeshModel model;
  const auto mtu = [&] {
    return model.meshes[3]->route_mtu(*model.meshes[3]->path(MeshModel::id(0)), false);
  };
  model.path_mtu = 1220;
  model.run(30, {{3, 0}});
  EXPECT_EQ(mtu(), 1200);
  model.path_mtu = 1420;
  model.run(330, {{3, 0}});
  EXPECT_EQ(mtu(), 1420);
}

TEST(Mesh, AnAgentCanNeitherSpeakForAnotherNorBecomeARelay) {
  MeshModel model;
  const auto id = MeshModel::id;
  model.meshes[3]->on_message(model.now, id(5),
                              {PathMessage::Type::kProbe, id(4), id(3), {9, id(1)}});
  model.meshes[0]->on_message(model.now, id(5),
                              {PathMessage::Type::kProbe, id(4), id(3), {9, id(1)}});
  model.meshes[3]->on_message(model.now, id(5),
                              {PathMessage::Type::kProbe, id(5), id(3), {9, id(4)}});
  model.run(2);
  EXPECT_EQ(model.hop(3, 4), 0u);
  EXPECT_NE(model.hop(3, 5), 4u);
}

TEST(PathMessage, IsRefusedWhenCutShort) {
  const std::string bytes =
      PathMessage{PathMessage::Type::kReply, 1, 2, {3, 4}, 1400, {*parse_ip("2001:db8::1"), 7}}
          .encode();
  EXPECT_EQ(PathMessage::decode(bytes)->observed.text(), "[2001:db8::1]:7");
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(PathMessage::decode(bytes.substr(0, size))) << size;
}

TEST(DirectSession, ForgetsASilentPeerWhoseClockMayHaveGoneBack) {
  DirectSession session;
  session.on_state({.received_bytes = 92}, Mono());
  session.on_state({.received_bytes = 92}, Mono() + seconds(180));
  EXPECT_FALSE(session.needs_reset());
  session.on_state({.received_bytes = 92}, Mono() + seconds(210));
  EXPECT_TRUE(session.needs_reset());
}

TEST(DevicePlan, KeepsALearnedEndpointAndASessionThatHasJustAnswered) {
  const PeerId id = MeshModel::id(1);
  const port::UdpAddress learned{*parse_ip("192.0.2.1"), 4711};
  const port::UdpAddress guess{*parse_ip("192.0.2.2"), 51820};
  const port::WireGuardState state{{1}, 51820, {{{2}, learned, 0, {control_range(id)}, 92}}};
  DevicePlan plan{{1}, 51820, {{id, {{2}, guess, 0, {control_range(id)}}, SessionReset{guess, 0}}}};
  EXPECT_TRUE(plan_change(state, plan).set.empty());
  plan.peers[0].settings.public_key = {3};
  EXPECT_EQ(plan_change(state, plan).removed, std::vector<port::WireGuardKey>{{2}});
  EXPECT_EQ(plan_change(state, plan).set[0].endpoint, learned);
  plan.peers[0].reset->if_received = 92;
  EXPECT_EQ(plan_change(state, plan).set[0].endpoint, guess);
}

}  // namespace
}  // namespace coracle::node
