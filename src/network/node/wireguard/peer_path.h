// SPDX-License-Identifier: GPL-2.0-or-later
// The WireGuard path to one peer: direct, or through a relay. It is tested only while Pods use it,
// and only when their own packets get no answer. It does no I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/network/pod_encryption.h"
#include "network/node/wireguard/direct_session.h"
#include "network/node/wireguard/path_mtu.h"

namespace coracle::node {

struct MeshNode {
  PeerId id = 0;
  Networks pods = {};
  api::WireGuardRecord record = {};
  bool is_relay = false;
  bool is_behind_nat = false;
  // The rest is of a peer, as this node sees it.
  bool is_beside = false;  // its address is in a network of this node, and is the first endpoint
  PeerId first_relay = kDirect;
  std::vector<port::UdpAddress> endpoints = {};
};

struct OutgoingMessage {
  PeerId next_hop = 0;
  PathMessage message;
};

// What all paths of a node share.
struct MeshContext {
  Mono now;
  MeshNode self;
  uint16_t mtu = 0;            // of the uplink, less the overhead
  std::vector<PeerId> relays;  // without this node
  std::vector<OutgoingMessage> outbox;
  bool needs_sync = false;  // The link must be changed, or its counters read.
};

class PeerPath {
 public:
  PeerPath(MeshContext& context, MeshNode node);
  void update(MeshNode node);
  void adopt(PeerId relay);  // the path that an earlier daemon left

  // Each second, with the traffic of Pods since the last call.
  void tick(bool has_sent, bool has_received);
  void on_message(const PathMessage& message, PeerId relay);
  void on_state(const port::WireGuardPeer& state);
  void measure_mtu();  // each second in which this peer is the next hop of any traffic
  void keep_open();    // each second in which the session must exist even without traffic
  void connect_if_due(bool is_urgent);  // urgent: Pods have no other path
  void reconnect();                     // The session is lost.
  void check();                         // A person asks, so no pause applies.

  const MeshNode& node() const { return node_; }
  PeerId relay() const { return path_.relay; }
  uint16_t mtu() const { return mtu_.value(); }
  const DirectSession& session() const { return session_; }
  std::optional<SessionReset> take_reset();
  bool needs_keepalive() const;
  bool is_heard() const { return session_.is_heard(context_.now); }
  bool is_settled() const;  // No probe is outstanding.
  bool is_measuring() const { return mtu_.is_searching(); }
  bool is_failing() const { return unanswered_ > kProbesBeforeSearch; }

 private:
  static constexpr int kProbesBeforeSearch = 2;

  bool is_metered() const;
  bool is_usable(PeerId relay) const;
  bool depends_on_nat_mapping() const;
  std::vector<port::UdpAddress> endpoints() const;
  void send(PathMessage::Type type, PeerId relay, uint16_t size = 0);
  void probe_relays();
  void select(PeerId relay);
  void verify();
  void confirm();
  void step_verification();
  void step_attempt();
  void on_reply(PeerId relay);

  MeshContext& context_;
  MeshNode node_;
  AgreedPath path_;
  DirectSession session_;
  PathMtu mtu_;
  port::UdpAddress observed_;

  Mono in_use_since_;
  std::optional<Mono> used_at_;  // none: idle
  Mono confirmed_until_;
  Mono verify_until_;
  Mono next_probe_;
  Mono open_until_;
  int unanswered_ = 0;
  bool is_adopted_ = false;
  bool is_releasing_ = false;  // the direct path, for the first relay that replies
  bool asks_to_connect_ = false;
  bool probes_after_reset_ = false;
};

}  // namespace coracle::node
