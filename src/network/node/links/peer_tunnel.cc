// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/links/peer_tunnel.h"

#include <algorithm>

#include "base/bytes.h"
#include "network/node/links/network_reconciler.h"

namespace coracle::node {

namespace {

const port::RouteState* host_route_to(const port::NetworkState& state, const Ip& address) {
  const port::RouteState* best = nullptr;
  for (const port::RouteState& route : state.routes) {
    if (route.is_ours || !route.destination.contains(address)) continue;
    if (best == nullptr || route.destination.prefix > best->destination.prefix ||
        (route.destination.prefix == best->destination.prefix && route.metric < best->metric))
      best = &route;
  }
  return best;
}

const port::RouteState* route_for_range(const port::NetworkState& state, const Cidr& range) {
  const auto found = std::ranges::find(state.routes, range, &port::RouteState::destination);
  return found == state.routes.end() ? nullptr : &*found;
}

uint32_t mtu_of(const port::NetworkState& state, std::string_view link) {
  const auto found = std::ranges::find(state.links, link, &port::LinkState::name);
  return found == state.links.end() ? 0 : found->mtu;
}

}  // namespace

bool has_address(const port::NetworkState& state, const Ip& address) {
  return !is_loopback(address) && std::ranges::any_of(state.links, [&](const auto& link) {
    return std::ranges::count(link.addresses, address, &Cidr::address) > 0;
  });
}

std::string tunnel_link_name(std::string_view bridge) {
  constexpr size_t kBridgePartMax = 12;  // a name has at most 15 characters
  return join({"vx.", bridge.substr(bridge.size() - std::min(bridge.size(), kBridgePartMax))});
}

std::string wireguard_link_name(std::string_view bridge) {
  return tunnel_link_name(bridge).replace(0, 2, "wg");
}

bool needs_vxlan(const TunnelOptions& options,
                 const port::NetworkState& state,
                 const port::TunnelPeer& node,
                 bool is_in_tunnel) {
  if (options.port == 0 || state.link_beside(node.address) != nullptr ||
      has_address(state, node.address))
    return false;
  const port::RouteState* present = route_for_range(state, node.pods.primary());
  if (present != nullptr && !present->is_ours) return false;
  if (is_in_tunnel) return true;
  return host_route_to(state, node.address) != nullptr && has_address(state, options.self.address);
}

port::TunnelPlan plan_tunnel(const TunnelOptions& options,
                             const port::NetworkState& state,
                             const std::vector<port::TunnelPeer>& nodes) {
  port::TunnelPlan plan{tunnel_link_name(options.bridge), options.bridge, options.port, 0,
                        options.self};
  uint32_t path_mtu = uplink_mtu(state, options.self.address);
  for (const port::TunnelPeer& node : nodes) {
    const port::RouteState* way = host_route_to(state, node.address);
    port::TunnelPeer& peer = plan.peers.emplace_back(node);
    const port::RouteState* six = peer.pods.six ? route_for_range(state, *peer.pods.six) : nullptr;
    if (!options.self.pods.six || (six != nullptr && !six->is_ours)) peer.pods.six.reset();
    const uint32_t mtu = way != nullptr ? mtu_of(state, way->link) : 0;
    if (mtu != 0 && (path_mtu == 0 || mtu < path_mtu)) path_mtu = mtu;
  }
  const uint32_t overhead = port::tunnel_overhead(options.self.address);
  plan.mtu = path_mtu > overhead ? path_mtu - overhead : mtu_of(state, plan.link);
  if (options.pod_mtu != 0) plan.mtu = std::min(plan.mtu, options.pod_mtu);
  plan.mtu = std::max(plan.mtu, smallest_mtu(options.self.pods));
  return plan;
}

Result<> PeerTunnel::apply(const port::TunnelPlan& plan) {
  if (plan.peers.empty() && is_absent_) return {};
  is_absent_ = false;
  TRY(tunnel_.apply(plan));
  is_absent_ = plan.peers.empty();
  return {};
}

}  // namespace coracle::node
