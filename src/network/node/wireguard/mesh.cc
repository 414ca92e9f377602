// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/mesh.h"

#include <algorithm>

#include "base/sort.h"

namespace coracle::node {
namespace {

// Many routers forget a UDP mapping after 30 s.
constexpr uint16_t kKeepaliveSeconds = 15;
constexpr uint16_t kMeteredKeepaliveSeconds = 25;
constexpr size_t kMeteredRelays = 2;  // One of them may die while the node sends nothing.
constexpr Duration kReadCountersEvery = seconds(30);
constexpr Duration kMeasureFor = seconds(5);
constexpr uint16_t kCautiousMtu = 1280 - port::kWireGuardOverhead;

}  // namespace

Mesh::Entry* Mesh::find(PeerId id) {
  const auto found = peers_.find(id);
  return found == peers_.end() ? nullptr : &found->second;
}

const PeerPath* Mesh::path(PeerId id) const {
  const auto found = peers_.find(id);
  return found == peers_.end() ? nullptr : &found->second.path;
}

Mesh::Entry* Mesh::owner_of(const Ip& address) {
  const auto after = std::ranges::partition_point(
      ranges_, [&](const auto& each) { return each.first.address <= address; });
  return after != ranges_.begin() && after[-1].first.contains(address) ? find(after[-1].second)
                                                                       : nullptr;
}

void Mesh::configure(Mono now, MeshNode self, std::vector<MeshNode> peers, uint16_t mtu) {
  context_.now = now;
  context_.self = std::move(self);
  context_.mtu = mtu;
  context_.needs_sync = true;
  context_.relays.clear();
  ranges_.clear();
  for (const MeshNode& node : peers) {
    if (node.is_relay) context_.relays.push_back(node.id);
    for (const Cidr& range : ranges_of(node.pods))
      ranges_.emplace_back(range, node.id);
  }
  sort(ranges_);
  std::map<PeerId, Entry> before = std::exchange(peers_, {});
  for (MeshNode& node : peers) {
    const PeerId id = node.id;
    const auto known = before.find(id);
    if (known != before.end()) known->second.path.update(node);
    peers_.emplace(
        id, known != before.end() ? std::move(known->second) : Entry{{context_, std::move(node)}});
  }
}

void Mesh::adopt(const port::WireGuardState& state) {
  for (const port::WireGuardPeer& peer : state.peers) {
    const PeerId hop = id_of(peer);
    for (const Cidr& range : peer.allowed) {
      if (Entry* owner = owner_of(range.address))
        owner->path.adopt(owner->path.node().id == hop ? kDirect : hop);
    }
  }
}

// A firewall with state forgets a flow as a NAT does, and nearly every IPv6 uplink has one.
bool Mesh::needs_open_session(const MeshNode& relay) const {
  const MeshNode& self = context_.self;
  if (self.is_behind_nat) return true;
  return !relay.is_beside && (!self.record.is_metered || self.pods.is_ip6_only());
}

// Returns the relays that get keep-alives. For a dead one WireGuard sends a handshake every 5 s,
// which a metered node avoids while another relay answers.
std::vector<PeerId> Mesh::keep_relays_open(bool has_pods) {
  const bool is_metered = context_.self.record.is_metered;
  std::vector<PeerId> all;
  std::vector<PeerId> answered;
  if (is_metered && !has_pods) return all;
  for (const PeerId id : context_.relays) {
    if (!needs_open_session(path(id)->node())) continue;
    all.push_back(id);
    if (is_metered && answered.size() < kMeteredRelays && path(id)->session().is_answered())
      answered.push_back(id);
  }
  for (const PeerId id : answered.size() == kMeteredRelays ? answered : all)
    find(id)->path.keep_open();
  return answered.empty() ? all : answered;
}

void Mesh::tick(Mono now, const port::RecentTraffic& traffic, bool has_pods) {
  context_.now = now;
  for (const Ip& address : traffic.sent) {
    if (Entry* owner = owner_of(address)) owner->has_sent = true;
  }
  for (const Ip& address : traffic.received) {
    if (Entry* owner = owner_of(address)) owner->has_received = true;
  }
  const std::vector<PeerId> open = keep_relays_open(has_pods);
  for (auto& [id, entry] : peers_) {
    PeerPath& path = entry.path;
    if (entry.has_sent)
      find(path.relay() == kDirect ? id : path.relay())->measure_until = now + kMeasureFor;
    path.tick(std::exchange(entry.has_sent, false), std::exchange(entry.has_received, false));
    if (now < entry.measure_until || path.is_measuring()) path.measure_mtu();
    const bool has_keepalive = path.needs_keepalive() || std::ranges::count(open, id) > 0;
    if (std::exchange(entry.has_keepalive, has_keepalive) != has_keepalive ||
        entry.mtu != path.mtu())
      context_.needs_sync = true;
  }
  if (now >= next_read_) context_.needs_sync = true;
}

void Mesh::on_message(Mono now, PeerId source, const PathMessage& message) {
  context_.now = now;
  Entry* const hop = find(source);
  Entry* const from = find(message.from);
  if (hop == nullptr || from == nullptr) return;
  if (hop->path.mtu() == 0) hop->measure_until = now + kMeasureFor;
  if (message.to != context_.self.id) {
    Entry* const to = find(message.to);
    if (context_.self.is_relay && may_forward_ && hop == from && to != nullptr)
      forward(*from, *to, message);
  } else if (hop == from || hop->path.node().is_relay) {
    from->path.on_message(message, hop == from ? kDirect : source);
  }
}

// A message passes only where the Pods' packets would: they cannot take two relays.
void Mesh::forward(Entry& from, Entry& to, PathMessage message) {
  for (PeerPath* each : {&from.path, &to.path}) {
    if (each->relay() != kDirect) each->connect_if_due(true);
  }
  if (from.path.relay() != kDirect || to.path.relay() != kDirect) return;
  if (message.type == PathMessage::Type::kConnect) next_read_ = {};  // for the present endpoints
  message.size = 0;
  message.observed = from.path.session().endpoint();
  context_.outbox.push_back({message.to, message});
}

void Mesh::on_state(Mono now, const port::WireGuardState& state) {
  context_.now = now;
  for (const port::WireGuardPeer& peer : state.peers) {
    if (Entry* entry = find(id_of(peer))) entry->path.on_state(peer);
  }
}

void Mesh::on_sessions_lost() {
  for (auto& [id, entry] : peers_)
    entry.path.reconnect();
}

void Mesh::check() {
  for (auto& [id, entry] : peers_) {
    entry.path.check();
    entry.measure_until = context_.now + kMeasureFor;
  }
}

// An IPv6 connection cannot go below 1,280 bytes once it is open, so it starts small on a path that
// is not measured yet. A relay applies the MTU of the second hop.
uint16_t Mesh::route_mtu(const PeerPath& to, bool is_ip6) const {
  const PeerPath* hop = to.relay() == kDirect ? &to : path(to.relay());
  ASSERT(hop != nullptr);  // configure() moves all paths off a relay that has left
  if (hop->mtu() != 0) return std::min(hop->mtu(), context_.mtu);
  const bool is_near = hop->node().is_beside && !hop->node().is_behind_nat;
  return is_ip6 && !is_near ? std::min(kCautiousMtu, context_.mtu) : context_.mtu;
}

void Mesh::take_plan(DevicePlan& plan) {
  context_.needs_sync = false;
  next_read_ = context_.now + kReadCountersEvery;
  const uint16_t keepalive =
      context_.self.record.is_metered ? kMeteredKeepaliveSeconds : kKeepaliveSeconds;
  for (auto& [id, entry] : peers_) {
    const MeshNode& node = entry.path.node();
    entry.mtu = entry.path.mtu();
    plan.peers.push_back({id,
                          {node.record.public_key,
                           node.endpoints.empty() ? port::UdpAddress() : node.endpoints.front(),
                           entry.has_keepalive ? keepalive : uint16_t{0},
                           {control_range(id)}},
                          entry.path.take_reset()});
    plan.interface.routes.push_back({control_range(id)});
  }
  for (const auto& [range, id] : ranges_) {
    const PeerPath& to = *path(id);
    const PeerId hop = to.relay() == kDirect ? id : to.relay();
    std::ranges::lower_bound(plan.peers, hop, {}, &PlannedPeer::id)
        ->settings.allowed.push_back(range);
    plan.interface.routes.push_back({range, route_mtu(to, range.is_ip6())});
  }
  for (PlannedPeer& peer : plan.peers)
    sort(peer.settings.allowed);
}

bool Mesh::reaches_no_relay() const {
  return !context_.self.is_relay && !context_.relays.empty() &&
         std::ranges::all_of(context_.relays, [&](PeerId id) {
           return peers_.find(id)->second.has_keepalive && path(id)->session().is_unreachable();
         });
}

}  // namespace coracle::node
