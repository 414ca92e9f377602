// SPDX-License-Identifier: GPL-2.0-or-later
// What the WireGuard link should hold, and the smallest change that leads there.
#pragma once

#include <optional>
#include <vector>

#include "network/node/wireguard/path_message.h"
#include "port/wireguard.h"

namespace coracle::node {

// Discards the session with a peer. The next packet then starts a handshake at once, and the peer's
// own handshake is accepted even if its clock has gone back.
struct SessionReset {
  port::UdpAddress endpoint = {};  // none: the present one
  std::optional<uint64_t> if_received =
      {};  // It is skipped if the peer's counter has another value.
};

struct PlannedPeer {
  PeerId id = 0;
  port::WireGuardPeer
      settings;  // The endpoint is only for a new peer: WireGuard follows a peer that moves.
  std::optional<SessionReset> reset = {};
};

struct DevicePlan {
  port::WireGuardKey private_key = {};
  uint16_t port = 0;
  std::vector<PlannedPeer> peers = {};
  port::WireGuardInterface interface = {};
};

PeerId id_of(const port::WireGuardPeer& peer);  // 0: it has no control address
port::WireGuardChange plan_change(const port::WireGuardState& state, const DevicePlan& plan);

struct AppliedPlan {
  port::WireGuardState state;  // afterwards
  bool was_new = false;        // the link
};
// It blocks.
Result<AppliedPlan> apply_plan(port::WireGuard& wireguard,
                               const std::string& link,
                               const DevicePlan& plan);

}  // namespace coracle::node
