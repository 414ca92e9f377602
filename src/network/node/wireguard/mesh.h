// SPDX-License-Identifier: GPL-2.0-or-later
// All WireGuard paths of one node, and its work as a relay. Inputs in, messages and a plan for the
// link out; it does no I/O.
#pragma once

#include <map>
#include <vector>

#include "network/node/wireguard/peer_path.h"

namespace coracle::node {

class Mesh {
 public:
  Mesh() = default;
  Mesh(const Mesh&) = delete;
  Mesh& operator=(const Mesh&) = delete;

  // `mtu` is that of the uplink, less the overhead.
  void configure(Mono now, MeshNode self, std::vector<MeshNode> peers, uint16_t mtu);
  // A relay whose firewall drops the Pods' packets must not pass the probes for them.
  void allow_forwarding(bool allowed) { may_forward_ = allowed; }
  void adopt(const port::WireGuardState& state);  // as an earlier daemon left it

  // Each second. A metered node without Pods has no reason to be reachable.
  void tick(Mono now, const port::RecentTraffic& traffic, bool has_pods);
  void on_message(Mono now, PeerId source, const PathMessage& message);
  void on_state(Mono now, const port::WireGuardState& state);
  void on_sessions_lost();
  void check();  // all paths, now

  std::vector<OutgoingMessage> take_messages() { return std::exchange(context_.outbox, {}); }
  bool needs_sync() const { return context_.needs_sync; }
  void take_plan(DevicePlan& plan);  // adds the peers and the routes

  const PeerPath* path(PeerId id) const;
  uint16_t route_mtu(const PeerPath& path, bool is_ip6) const;
  bool reaches_no_relay() const;

 private:
  struct Entry {
    PeerPath path;
    Mono measure_until = {};
    // As last planned.
    uint16_t mtu = 0;
    bool has_keepalive = false;
    // During a tick.
    bool has_sent = false;
    bool has_received = false;
  };
  Entry* find(PeerId id);
  Entry* owner_of(const Ip& address);
  bool needs_open_session(const MeshNode& relay) const;
  std::vector<PeerId> keep_relays_open(bool has_pods);
  void forward(Entry& from, Entry& to, PathMessage message);

  MeshContext context_;
  std::map<PeerId, Entry> peers_;
  std::vector<std::pair<Cidr, PeerId>> ranges_;  // sorted
  Mono next_read_;
  bool may_forward_ = true;
};

}  // namespace coracle::node
