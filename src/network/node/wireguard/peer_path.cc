// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/peer_path.h"

#include <algorithm>

namespace coracle::node {
namespace {

using MessageType = PathMessage::Type;

struct PathTiming {
  Duration confirmed_for;  // after a packet from the peer
  Duration direct_after;   // of use, before a direct path is worth an attempt
  Duration idle_after;
  Duration attempt_pause_max;
  Duration relay_check;
  Duration mtu_check;
};
constexpr PathTiming kUsualTiming{seconds(4), {}, minutes(2), minutes(5), seconds(30), seconds(20)};
constexpr PathTiming kMeteredTiming{seconds(12), seconds(10), seconds(20),
                                    minutes(60), minutes(10), minutes(10)};

constexpr Duration kVerifyFor = seconds(30);
constexpr int kFastProbes = 20;

const PathTiming& path_timing(bool is_metered) {
  return is_metered ? kMeteredTiming : kUsualTiming;
}

}  // namespace

PeerPath::PeerPath(MeshContext& context, MeshNode node)
    : context_(context),
      node_(std::move(node)),
      path_{0, node_.first_relay} {}

bool PeerPath::is_metered() const {
  return node_.record.is_metered || context_.self.record.is_metered;
}

bool PeerPath::is_usable(PeerId relay) const {
  return relay == kDirect || (relay != node_.id && std::ranges::count(context_.relays, relay) > 0);
}

void PeerPath::update(MeshNode node) {
  const bool has_restarted = node.record != node_.record;
  const std::vector<port::UdpAddress> before = std::exchange(node_, std::move(node)).endpoints;
  if ((path_.generation == 0 && !is_adopted_) || !is_usable(path_.relay))
    path_.relay = node_.first_relay;
  if (has_restarted && session_.exists()) session_.on_peer_restarted();
  if (has_restarted || before != node_.endpoints) reconnect();
  for (const port::UdpAddress& each : node_.endpoints) {
    if (!has_restarted && std::ranges::count(before, each) == 0 && !endpoints().empty())
      session_.on_new_endpoint(each, context_.now);
  }
}

void PeerPath::adopt(PeerId relay) {
  is_adopted_ = relay != path_.relay && is_usable(relay);
  if (is_adopted_) path_.relay = relay;
}

void PeerPath::reconnect() {
  if (session_.exists() || session_.failures() > 0) session_.begin_attempt(context_.now);
}

void PeerPath::check() {
  verify();
  mtu_.expire();
  asks_to_connect_ = true;
  session_.begin_attempt(context_.now);
}

void PeerPath::connect_if_due(bool is_urgent) {
  if (!session_.may_attempt(context_.now,
                            is_urgent ? seconds(5) : path_timing(is_metered()).attempt_pause_max))
    return;
  asks_to_connect_ = true;
  session_.begin_attempt(context_.now);
}

void PeerPath::keep_open() {
  const PathTiming& timing = path_timing(is_metered());
  if (context_.now >= open_until_ &&
      session_.may_attempt(context_.now,
                           is_metered() ? timing.attempt_pause_max : timing.relay_check))
    session_.begin_attempt(context_.now);
}

// Sessions with relays are kept open anyway, and one between neighbours passes no router.
bool PeerPath::depends_on_nat_mapping() const {
  if (path_.relay != kDirect || node_.is_relay || context_.self.is_relay) return false;
  if (node_.is_beside && session_.endpoint() == node_.endpoints.front()) return false;
  return node_.is_behind_nat || context_.self.is_behind_nat;
}

bool PeerPath::is_settled() const {
  return !session_.is_attempting() && context_.now >= verify_until_ && !mtu_.is_searching() &&
         (path_.relay != kDirect || mtu() != 0);
}

bool PeerPath::needs_keepalive() const {
  return used_at_ && !is_metered() && depends_on_nat_mapping();
}

void PeerPath::send(MessageType type, PeerId relay, uint16_t size) {
  context_.outbox.push_back(
      {relay == kDirect ? node_.id : relay, {type, context_.self.id, node_.id, path_, size}});
}

void PeerPath::probe_relays() {
  for (const PeerId relay : context_.relays) {
    if (relay != node_.id && relay != path_.relay) send(MessageType::kProbe, relay);
  }
}

void PeerPath::verify() {
  if (context_.now >= verify_until_) next_probe_ = context_.now + seconds(1);
  verify_until_ = context_.now + kVerifyFor;
}

void PeerPath::confirm() {
  confirmed_until_ = context_.now + path_timing(is_metered()).confirmed_for;
  verify_until_ = {};
  unanswered_ = 0;
}

// The probe carries the choice, and is repeated until the peer has it.
void PeerPath::select(PeerId relay) {
  path_ = {path_.generation + 1, relay};
  is_releasing_ = false;
  unanswered_ = 0;
  context_.needs_sync = true;
  send(MessageType::kProbe, relay);
  verify();
}

void PeerPath::tick(bool has_sent, bool has_received) {
  const Mono now = context_.now;
  const PathTiming& timing = path_timing(is_metered());
  if (has_received) confirm();
  if (has_sent && now >= confirmed_until_) verify();
  if (has_sent || has_received) {
    if (!used_at_) in_use_since_ = now;
    used_at_ = now;
    is_releasing_ = false;
    if (path_.relay != kDirect && now - in_use_since_ >= timing.direct_after) connect_if_due(false);
  } else if (used_at_ && now - *used_at_ >= timing.idle_after) {
    used_at_.reset();
    is_releasing_ = depends_on_nat_mapping();
    if (is_releasing_) probe_relays();
  }
  step_verification();
  step_attempt();
}

// If no path answers, the peer's daemon may be down while its Pods run, so the path stays.
void PeerPath::step_verification() {
  if (context_.now >= verify_until_) unanswered_ = 0;
  if (context_.now >= verify_until_ || context_.now < next_probe_) return;
  unanswered_ = std::min(unanswered_ + 1, kFastProbes);
  const Duration slow = seconds(is_metered() ? 20 : 5);
  next_probe_ = context_.now + (unanswered_ == kFastProbes ? slow : seconds(is_failing() ? 2 : 1));
  send(MessageType::kProbe, path_.relay);
  if (!is_failing()) return;
  probe_relays();
  connect_if_due(unanswered_ < kFastProbes || !is_metered());
}

// A relay cannot open a session through the peer's NAT, and a reset would make it deaf to the
// keep-alive that shows the peer's new address.
std::vector<port::UdpAddress> PeerPath::endpoints() const {
  std::vector<port::UdpAddress> all;
  if (context_.self.is_relay && node_.is_behind_nat && !node_.is_relay) return all;
  const auto add = [&](const port::UdpAddress& each) {
    if (each && std::ranges::count(all, each) == 0) all.push_back(each);
  };
  add(session_.endpoint());
  if (node_.is_behind_nat) add(observed_);
  for (const port::UdpAddress& each : node_.endpoints)
    add(each);
  add(observed_);
  return all;
}

// Both nodes send at about the same time, so that each NAT takes the other's packet for an answer.
void PeerPath::step_attempt() {
  if (!session_.is_attempting()) asks_to_connect_ = false;
  if (!session_.is_attempting() || !session_.step(context_.now, endpoints())) return;
  context_.needs_sync = true;
  if (!session_.needs_reset()) send(MessageType::kProbe, kDirect);
  if (asks_to_connect_ && path_.relay != kDirect) send(MessageType::kConnect, path_.relay);
}

std::optional<SessionReset> PeerPath::take_reset() {
  probes_after_reset_ = session_.needs_reset() && session_.is_attempting();
  return session_.take_reset();
}

void PeerPath::on_state(const port::WireGuardPeer& state) {
  const port::UdpAddress before = session_.endpoint();
  session_.on_state(state, context_.now);
  if (before && before.address != session_.endpoint().address) mtu_.expire();
  if (session_.needs_reset()) context_.needs_sync = true;
  if (std::exchange(probes_after_reset_, false)) send(MessageType::kProbe, kDirect);
}

void PeerPath::measure_mtu() {
  if ((is_failing() || path_.relay != kDirect) && !is_measuring()) return;
  for (const uint16_t size :
       mtu_.step(context_.now, context_.mtu, path_timing(is_metered()).mtu_check))
    send(MessageType::kProbe, kDirect, size);
}

void PeerPath::on_message(const PathMessage& message, PeerId relay) {
  if (message.path > path_) {
    const AgreedPath before = path_;
    // A relay that this node does not know yet is overruled.
    path_ = is_usable(message.path.relay) ? message.path
                                          : AgreedPath{message.path.generation + 1, relay};
    if (path_.relay != before.relay) context_.needs_sync = true;
    is_releasing_ = false;
  }
  if (relay != kDirect && message.observed) observed_ = message.observed;
  if (message.type == MessageType::kConnect) session_.begin_attempt(context_.now);
  if (message.type != MessageType::kReply) return send(MessageType::kReply, relay, message.size);
  if (relay == kDirect) mtu_.on_reply(std::min(message.size, context_.mtu));
  if (relay == path_.relay && message.path == path_) confirm();
  on_reply(relay);
}

void PeerPath::on_reply(PeerId relay) {
  if (relay == kDirect) {
    if (!session_.is_answered() && mtu_.value() == 0) mtu_.expire();
    session_.on_reply();
    open_until_ = context_.now + path_timing(is_metered()).relay_check;
  }
  if (relay == path_.relay) return;
  if (relay == kDirect && !used_at_) used_at_ = context_.now;  // It is released if nothing uses it.
  if (relay == kDirect || is_failing() || is_releasing_) select(relay);
}

}  // namespace coracle::node
