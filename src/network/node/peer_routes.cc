// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/peer_routes.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"
#include "network/api/added_pod_ranges.h"
#include "network/node/path_report.h"
#include "network/node/wireguard/pod_encryption.h"

namespace coracle::node {

namespace {

constexpr size_t kLoggedFailuresMax = 8;
constexpr Duration kPausePerPeer = milliseconds(2);
constexpr Duration kTunnelAgain = seconds(5);

}  // namespace

PeerRoutes::PeerRoutes(api::Client& client,
                       port::Clock& clock,
                       port::Links& links,
                       std::string own_name,
                       const Networks& pods,
                       PeerTunnel* tunnel,
                       PodEncryption* encryption)
    : client_(client),
      clock_(clock),
      links_(links),
      self_{std::move(own_name)},
      pods_(pods),
      tunnel_(tunnel),
      encryption_(encryption),
      vxlan_(tunnel != nullptr ? tunnel->options() : TunnelOptions()),
      retry_(clock.timer(*this)) {}

void PeerRoutes::start() {
  subscription_ += client_.subscribe({this, &PeerRoutes::on_change});
  const Result<std::vector<Cidr>> present = links_.routes_via_gateways();
  for (const Cidr& route : present ? *present : std::vector<Cidr>())
    routes_[route] = Ip();  // of before: its gateway is not known
  read_nodes();
}

void PeerRoutes::read_nodes() {
  pod_ranges_ = api::all_pod_ranges(client_.state(), pods_);
  api::for_each(client_.state(), api::kNode, {}, [this](const api::ObjectRef& node) {
    on_change({api::ChangeType::kAdded, node->version(), {}, node});
  });
  clock_.at_turn_end(*this);
}

// Most changes of a Node are none of its addresses. A node whose own Node is deleted goes on as it
// was.
void PeerRoutes::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kEndpointSlice && object.name() == "kubernetes" &&
      !client_.forwarded_server().empty())
    clock_.at_turn_end(*this);
  if (&object.kind() == &api::kServiceCIDR &&
      api::all_pod_ranges(client_.state(), pods_) != pod_ranges_)
    read_nodes();
  if (&object.kind() != &api::kNode) return;
  ClusterNode node = read_cluster_node(object, pod_ranges_);
  if (change.type == api::ChangeType::kDeleted) {
    if (peers_.erase(node.name) > 0) pacer_.request();
    return;
  }
  ClusterNode& known = node.name == self_.name ? self_ : peers_[node.name];
  if (&known == &self_) node.pods = vxlan_.self.pods;
  if (known != node) pacer_.request();
  known = std::move(node);
}

std::string PeerRoutes::problem() const {
  if (self_.is_behind_nat && is_loopback(vxlan_.self.address))
    return join({"this node has no ", pods_.is_ip6_only() ? "IPv6" : "IPv4",
                 " address, which the cluster needs"});
  if (!tunnel_failure_.empty()) return tunnel_failure_;
  for (const auto& [part, error] : failures_) {
    if (part.is_ip6() == pods_.is_ip6_only()) return error;
  }
  return {};
}

// The kernel drops routes with a link that goes down, and does not bring them back with it.
void PeerRoutes::look(std::vector<Ip> host_addresses) {
  host_addresses_ = std::move(host_addresses);
  if (Result<std::vector<Cidr>> present = links_.routes_via_gateways()) {
    sort(*present);
    std::erase_if(routes_, [&](const auto& route) {
      return !std::binary_search(present->begin(), present->end(), route.first);
    });
  }
  pacer_.request();
}

// The choice for each peer searches all routes, so those to the peers themselves are set apart.
Result<PeerRoutes::Host> PeerRoutes::read_host() const {
  if (tunnel_ == nullptr || (peers_.empty() && self_.role == api::EncryptionRole::kNone))
    return Host();
  Host host{TRY(tunnel_->read_host())};
  const std::string vxlan = tunnel_link_name(vxlan_.bridge);
  const std::string wireguard = wireguard_link_name(vxlan_.bridge);
  std::erase_if(host.routes, [&](const port::RouteState& route) {
    if (route.is_ours && route.link == vxlan) host.tunnelled.push_back(route.destination);
    return route.is_ours || route.link == wireguard;
  });
  sort(host.tunnelled);
  return host;
}

// A relay with an outside address is the likeliest to be in reach of all.
PathInputs PeerRoutes::path_inputs(const Host& host) const {
  const ClusterNode* relay = nullptr;
  for (const auto& [name, peer] : peers_) {
    if (peer.is_relay() &&
        (relay == nullptr || (relay->external.empty() && !peer.external.empty())))
      relay = &peer;
  }
  return {self_,
          pods_,
          host,
          host_addresses_,
          vxlan_,
          relay,
          parse_ip(host_of(client_.forwarded_server())),
          host.tunnelled,
          pod_ranges_};
}

std::vector<ChosenPath> PeerRoutes::choose_paths(const PathInputs& inputs) const {
  std::vector<ChosenPath> paths;
  paths.reserve(peers_.size());
  for (const auto& [name, peer] : peers_)
    paths.push_back(choose_path(inputs, peer));
  return paths;
}

Result<> PeerRoutes::report(json::Node out) const {
  const Host host = TRY(read_host());
  const PathInputs inputs = path_inputs(host);
  const WireGuardLink* const link = encryption_ != nullptr ? encryption_->link() : nullptr;
  out.set("behindNAT", self_.is_behind_nat || inputs.forward);
  out.set("hasAddress", !is_loopback(vxlan_.self.address));
  out.set("wireguardFailed", link != nullptr && !link->failure().empty());
  out.set("isRelay", self_.is_relay());
  report_paths(inputs, choose_paths(inputs), link != nullptr ? &link->mesh() : nullptr,
               out.array("nodes"));
  return {};
}

std::vector<port::TunnelPeer> PeerRoutes::tunnel_peers(const std::vector<ChosenPath>& paths) const {
  std::vector<port::TunnelPeer> peers;
  for (const ChosenPath& path : paths) {
    const ClusterNode& node = *path.node;
    if (path.kind != PathKind::kVxlan) continue;
    peers.push_back({node.address(pods_.is_ip6_only()).value_or(Ip()), node.pods});
    if (node.pods.six && is_of_host(*node.pods.six)) peers.back().pods.six.reset();
  }
  return peers;
}

std::map<Cidr, PeerRoutes::Direct> PeerRoutes::direct_routes(
    const std::vector<ChosenPath>& paths, const std::vector<port::TunnelPeer>& in_tunnel) const {
  std::map<Cidr, Direct> routes;
  for (const ChosenPath& path : paths) {
    if (path.kind != PathKind::kRoute && path.kind != PathKind::kVxlan) continue;
    for (const Cidr& range : ranges_of(path.node->pods)) {
      if (const std::optional<Ip>& gateway = path.node->address(range.is_ip6()))
        routes[range] = {*gateway, self_.is_behind_nat || path.node->is_behind_nat};
    }
  }
  for (const port::TunnelPeer& peer : in_tunnel) {
    for (const Cidr& range : ranges_of(peer.pods))
      routes.erase(range);
  }
  return routes;
}

// A range leaves its old way before it gets the new one.
void PeerRoutes::on_turn_end() {
  pacer_.pause(kPausePerPeer * static_cast<int64_t>(peers_.size()));
  const Result<Host> host = read_host();
  if (!host) return note_tunnel(host.error());
  const PathInputs inputs = path_inputs(*host);
  const std::vector<ChosenPath> paths = choose_paths(inputs);
  const bool is_filtered = encryption_ == nullptr || encryption_->update(inputs, paths);
  const port::TunnelPlan plan = plan_tunnel(vxlan_, *host, tunnel_peers(paths));
  const std::map<Cidr, Direct> wanted = direct_routes(paths, plan.peers);
  remove_stale(wanted);
  if (tunnel_ != nullptr) note_tunnel(tunnel_->apply(plan));
  add_missing(wanted);
  if (!is_filtered) retry_->arm(clock_.now() + kTunnelAgain);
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
              made.error().message,
              direct.crosses_nat ? "; VXLAN does not cross NAT, but pod-encryption does" : ""});
    if (failures_.insert_or_assign(part, error).second && failures_.size() <= kLoggedFailuresMax) {
      LOG(kWarn, "node: cannot add the route to another node's Pod CIDR", kv("pods", part.text()),
          kv("via", gateway.text()), kv("error", made.error().message));
    }
  }
}

}  // namespace coracle::node
