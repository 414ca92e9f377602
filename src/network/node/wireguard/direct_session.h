// SPDX-License-Identifier: GPL-2.0-or-later
// Decides when, and at which endpoints, to try the WireGuard session with one peer.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "network/node/wireguard/device_plan.h"

namespace coracle::node {

class DirectSession {
 public:
  // An attempt has several steps, each with one probe. It ends with the first reply.
  void begin_attempt(Mono now);
  bool is_attempting() const { return steps_left_ > 0; }
  bool may_attempt(Mono now, Duration pause_max) const;
  // Called each second. True: a step begins. `endpoints` are tried in turn while the peer is
  // silent.
  bool step(Mono now, const std::vector<port::UdpAddress>& endpoints);

  void on_reply();
  void on_state(const port::WireGuardPeer& state, Mono now);
  void on_new_endpoint(const port::UdpAddress& endpoint,
                       Mono now);  // A failing session tries it at once.
  void on_peer_restarted() { reset_ = SessionReset(); }

  bool needs_reset() const { return reset_.has_value(); }
  std::optional<SessionReset> take_reset() { return std::exchange(reset_, std::nullopt); }
  bool exists() const { return received_bytes_ > 0 || is_answered_; }
  bool is_answered() const { return is_answered_; }  // No attempt has failed since the last reply.
  bool is_heard(Mono now) const;  // by WireGuard, even if a firewall drops what it decrypts
  bool is_unreachable() const { return is_unreachable_; }  // The last attempt had no handshake.
  int failures() const { return failures_; }
  const port::UdpAddress& endpoint() const { return endpoint_; }  // the last one that worked

 private:
  uint64_t received_bytes_ = 0;
  Mono received_at_;  // when a change of that counter was noticed
  port::UdpAddress endpoint_;
  std::optional<SessionReset> reset_;
  Mono next_step_;  // or the end of the last attempt
  int steps_left_ = 0;
  int failures_ = 0;
  size_t next_endpoint_ = 0;
  bool is_answered_ = false;
  bool is_unreachable_ = false;
};

}  // namespace coracle::node
