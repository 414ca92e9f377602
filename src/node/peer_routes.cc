// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/peer_routes.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "api/pod_cidrs.h"
#include "base/bytes.h"
#include "base/log.h"

namespace coracle::node {

namespace {

constexpr Duration kTunnelAgain = seconds(5);

}  // namespace

PeerRoutes::PeerRoutes(api::Client& client,
                       port::Clock& clock,
                       port::Links& links,
                       std::string own_name,
                       const Networks& pods,
                       PeerTunnel* tunnel)
    : client_(client),
      clock_(clock),
      links_(links),
      own_name_(std::move(own_name)),
      pods_(pods),
      tunnel_(tunnel),
      retry_(clock.timer(*this)) {}

PeerRoutes::~PeerRoutes() {
  if (started_) client_.unsubscribe(*this);
  clock_.cancel_turn_end(*this);
}

void PeerRoutes::start() {
  started_ = true;
  client_.subscribe(*this);
  const Result<std::vector<Cidr>> present = links_.routes_via_gateways();
  for (const Cidr& route : present ? *present : std::vector<Cidr>())
    routes_[route] = Ip();  // of before: its gateway is not known
  api::for_each(client_.state(), api::kNode, {}, [this](const api::ObjectRef& node) {
    on_change({api::ChangeType::kAdded, node->version(), {}, node});
  });
  clock_.at_turn_end(*this);
}

// A node tells itself where its pods are: one that lies may not draw other traffic to it.
PeerRoutes::Peer PeerRoutes::read_peer(const api::Object& object) const {
  Peer peer;
  json::Tree tree;
  const json::Node node = object.parse(tree);
  peer.is_behind_nat = api::is_behind_nat(node);
  const std::optional<Networks> part = api::pod_cidrs(node);
  if (!part) return peer;
  for (const Cidr& range : ranges_of(*part)) {
    const std::optional<Cidr>& whole = pods_.of_family(range.is_ip6());
    if (whole && whole->contains(range)) peer.pods.set(range);
  }
  for (const json::Node each : node["status"]["addresses"]) {
    const std::optional<Ip> address = parse_ip(each["address"].string());
    if (each["type"].string() != "InternalIP" || !address || is_loopback(*address)) continue;
    if (!peer.address4 && !address->is_ip6()) peer.address4 = address;  // the first of several
    if (!peer.address6 && address->is_ip6() && !is_link_local(*address)) peer.address6 = address;
  }
  return peer;
}

// Most changes of a Node are none of its addresses.
void PeerRoutes::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() != &api::kNode) return;
  const Peer peer = change.type == api::ChangeType::kDeleted ? Peer() : read_peer(object);
  if (object.name() == own_name_) {
    if (std::exchange(is_behind_nat_, peer.is_behind_nat) != peer.is_behind_nat)
      clock_.at_turn_end(*this);
    return;
  }
  const auto known = peers_.try_emplace(std::string(object.name())).first;
  if (known->second != peer) clock_.at_turn_end(*this);
  known->second = peer;
  if (peer == Peer()) peers_.erase(known);
}

bool PeerRoutes::is_of_host(const Cidr& part) const {
  return std::ranges::any_of(host_addresses_, [&](const Ip& each) { return part.contains(each); });
}

std::string PeerRoutes::problem() const {
  if (!tunnel_failure_.empty()) return tunnel_failure_;
  for (const auto& [part, error] : failures_) {
    if (part.is_ip6() == pods_.is_ip6_only()) return error;
  }
  return {};
}

// The kernel drops routes with a link that goes down, and does not bring them back with it.
void PeerRoutes::look(std::vector<Ip> host_addresses) {
  host_addresses_ = std::move(host_addresses);
  if (const Result<std::vector<Cidr>> present = links_.routes_via_gateways()) {
    std::erase_if(routes_, [&](const auto& route) {
      return std::find(present->begin(), present->end(), route.first) == present->end();
    });
  }
  clock_.at_turn_end(*this);
}

// The address of a node behind NAT is no way to it, and may be a stranger's.
std::vector<port::TunnelPeer> PeerRoutes::tunnel_candidates() const {
  std::vector<port::TunnelPeer> candidates;
  for (const auto& [name, peer] : peers_) {
    const std::optional<Cidr>& range = peer.pods.of_family(pods_.is_ip6_only());
    const std::optional<Ip>& address = pods_.is_ip6_only() ? peer.address6 : peer.address4;
    if (is_behind_nat_ || peer.is_behind_nat || !range || !address) continue;
    if (is_of_host(*range) || pods_.around(*address)) continue;
    candidates.push_back({*address, peer.pods});
    if (peer.pods.six && is_of_host(*peer.pods.six)) candidates.back().pods.six.reset();
  }
  return candidates;
}

std::map<Cidr, PeerRoutes::Direct> PeerRoutes::direct_routes(
    const std::vector<port::TunnelPeer>& in_tunnel) const {
  std::map<Cidr, Direct> routes;
  for (const auto& [name, peer] : peers_) {
    const bool crosses_nat = is_behind_nat_ || peer.is_behind_nat;
    if (peer.pods.four && peer.address4) routes[*peer.pods.four] = {*peer.address4, crosses_nat};
    if (peer.pods.six && peer.address6) routes[*peer.pods.six] = {*peer.address6, crosses_nat};
  }
  for (const port::TunnelPeer& peer : in_tunnel) {
    for (const Cidr& range : ranges_of(peer.pods))
      routes.erase(range);
  }
  return routes;
}

// A range leaves its old way before it gets the new one.
void PeerRoutes::on_turn_end() {
  const Result<port::TunnelPlan> plan =
      tunnel_ != nullptr ? tunnel_->plan(tunnel_candidates()) : port::TunnelPlan();
  if (!plan) return note_tunnel(plan.error());
  const std::map<Cidr, Direct> wanted = direct_routes(plan->peers);
  remove_stale(wanted);
  if (tunnel_ != nullptr) note_tunnel(tunnel_->apply(*plan));
  add_missing(wanted);
}

void PeerRoutes::note_tunnel(const Result<>& outcome) {
  retry_->disarm();
  if (outcome) return tunnel_failure_.clear();
  retry_->arm(clock_.now() + kTunnelAgain);
  std::string failure = join({"cannot set up the VXLAN tunnel: ", outcome.error().message});
  if (failure != tunnel_failure_)
    LOG(kWarn, "node: cannot set up the VXLAN tunnel", kv("error", outcome.error().message));
  tunnel_failure_ = std::move(failure);
}

void PeerRoutes::remove_stale(const std::map<Cidr, Direct>& wanted) {
  std::erase_if(failures_, [&](const auto& each) { return !wanted.contains(each.first); });
  for (auto at = routes_.begin(); at != routes_.end();) {
    if (wanted.contains(at->first) && !is_of_host(at->first)) {
      ++at;
      continue;
    }
    if (const Result<> removed = links_.remove_route(at->first); !removed)
      LOG(kWarn, "node: cannot remove a route", kv("error", removed.error().message));
    at = routes_.erase(at);
  }
}

void PeerRoutes::add_missing(const std::map<Cidr, Direct>& wanted) {
  for (const auto& [part, direct] : wanted) {
    const Ip& gateway = direct.gateway;
    const auto present = routes_.find(part);
    if (present != routes_.end() && present->second == gateway) continue;
    const Result<> made = is_of_host(part) ? fail(Code::kConflict, "the host uses that network")
                                           : links_.ensure_route_via(part, gateway);
    if (made) {
      routes_[part] = gateway;
      failures_.erase(part);
      continue;
    }
    const std::string error =
        join({"cannot route the Pod range ", part.text(), " to the node at ", gateway.text(), ": ",
              made.error().message, direct.crosses_nat ? "; VXLAN does not cross NAT" : ""});
    if (failures_.insert_or_assign(part, error).second) {
      LOG(kWarn, "node: cannot add the route to another node's Pod CIDR", kv("pods", part.text()),
          kv("via", gateway.text()), kv("error", made.error().message));
    }
  }
}

}  // namespace coracle::node
