// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/direct_session.h"

#include <algorithm>

namespace coracle::node {
namespace {

constexpr int kAttemptSteps = 6;
constexpr Duration kSilentAfter = seconds(3);
constexpr Duration kHeardFor = seconds(12);  // WireGuard acknowledges any packet within 10 s.
// A session lasts 180 s. WireGuard refuses a handshake that is dated before the last one, so a peer
// that has rebooted without a clock is heard only after a reset.
constexpr Duration kForgetAfter = seconds(200);

}  // namespace

void DirectSession::begin_attempt(Mono now) {
  if (is_attempting()) return;
  steps_left_ = kAttemptSteps + 1;
  next_step_ = now;
  next_endpoint_ = 0;
}

bool DirectSession::may_attempt(Mono now, Duration pause_max) const {
  return !is_attempting() && now >= next_step_ + Backoff(seconds(5), pause_max).after(failures_);
}

// The first step disturbs nothing, and the last leaves the most likely endpoint in place. Steps get
// longer, so that a handshake can complete on a slow link.
bool DirectSession::step(Mono now, const std::vector<port::UdpAddress>& endpoints) {
  if (!is_attempting() || now < next_step_) return false;
  if (--steps_left_ == 0) {
    failures_ = std::min(failures_ + 1, 100);
    is_answered_ = false;
    is_unreachable_ = !endpoint_ || now - received_at_ > kHeardFor * 2;
    return false;
  }
  next_step_ = now + seconds(2 + std::min(failures_, 3));
  const bool is_silent = received_bytes_ == 0 || now - received_at_ >= kSilentAfter;
  if (steps_left_ == 1) next_endpoint_ = 0;
  if (steps_left_ < kAttemptSteps && is_silent && !endpoints.empty())
    reset_ = SessionReset{endpoints[next_endpoint_++ % endpoints.size()], received_bytes_};
  return true;
}

bool DirectSession::is_heard(Mono now) const {
  return (is_answered_ && !is_attempting()) || (endpoint_ && now - received_at_ < kHeardFor);
}

void DirectSession::on_new_endpoint(const port::UdpAddress& endpoint, Mono now) {
  if (!is_attempting() || is_heard(now)) return;
  reset_ = SessionReset{endpoint, received_bytes_};
  next_step_ = now + kSilentAfter;
}

void DirectSession::on_reply() {
  steps_left_ = failures_ = 0;
  is_answered_ = true;
  is_unreachable_ = false;
}

void DirectSession::on_state(const port::WireGuardPeer& state, Mono now) {
  const bool has_changed =
      std::exchange(received_bytes_, state.received_bytes) != state.received_bytes;
  if (received_bytes_ == 0) return;
  endpoint_ = state.endpoint;
  if (has_changed) {
    received_at_ = now;
    next_endpoint_ = 0;
  } else if (now - received_at_ >= kForgetAfter && !reset_) {
    reset_ = SessionReset{{}, received_bytes_};
  }
}

}  // namespace coracle::node
