// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/device_plan.h"

#include <algorithm>

namespace coracle::node {

PeerId id_of(const port::WireGuardPeer& peer) {
  for (const Cidr& range : peer.allowed) {
    if (range == control_range(range.address.low_bits())) return range.address.low_bits();
  }
  return 0;
}

// The peers of a plan are sorted by ID. A new key at either end resets the session, and keeps the
// endpoint.
port::WireGuardChange plan_change(const port::WireGuardState& state, const DevicePlan& plan) {
  port::WireGuardChange change;
  if (state.private_key != plan.private_key) change.private_key = plan.private_key;
  if (state.port != plan.port) change.port = plan.port;
  std::vector<const port::WireGuardPeer*> present(plan.peers.size());
  for (const port::WireGuardPeer& peer : state.peers) {
    const PeerId id = id_of(peer);
    const auto found = std::ranges::lower_bound(plan.peers, id, {}, &PlannedPeer::id);
    if (found != plan.peers.end() && found->id == id)
      present[static_cast<size_t>(found - plan.peers.begin())] = &peer;
    else
      change.removed.push_back(peer.public_key);
  }
  for (size_t i = 0; i < plan.peers.size(); ++i) {
    port::WireGuardPeer wanted = plan.peers[i].settings;
    const std::optional<SessionReset>& reset = plan.peers[i].reset;
    if (const port::WireGuardPeer* old = present[i]) {
      const bool resets =
          reset && reset->if_received.value_or(old->received_bytes) == old->received_bytes;
      const bool replaces = resets || change.private_key || old->public_key != wanted.public_key;
      if (replaces) change.removed.push_back(old->public_key);
      if (old->endpoint) wanted.endpoint = replaces ? old->endpoint : port::UdpAddress();
      if (resets && reset->endpoint) wanted.endpoint = reset->endpoint;
      if (!replaces && !wanted.endpoint && old->allowed == wanted.allowed &&
          old->keepalive_seconds == wanted.keepalive_seconds)
        continue;
    }
    change.set.push_back(std::move(wanted));
  }
  return change;
}

Result<AppliedPlan> apply_plan(port::WireGuard& wireguard,
                               const std::string& link,
                               const DevicePlan& plan) {
  AppliedPlan applied{TRY(wireguard.open(link))};
  applied.was_new = applied.state.private_key == port::WireGuardKey{};
  const port::WireGuardChange change = plan_change(applied.state, plan);
  const bool changes =
      change.private_key || change.port || !change.removed.empty() || !change.set.empty();
  const std::string port = "UDP port " + std::to_string(plan.port);
  if (changes) {
    TRY(wireguard.change(link, change).with(port));
    applied.state = TRY(wireguard.open(link));
  }
  TRY(wireguard.configure(link, plan.interface).with(port));
  return applied;
}

}  // namespace coracle::node
