// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/links/path_choice.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "api/pod_cidrs.h"
#include "network/api/added_pod_ranges.h"

namespace coracle::node {
namespace {

constexpr size_t kExternalAddressesMax = 2;

std::string_view obstacle_to_encryption(const PathInputs& inputs, const ClusterNode& peer) {
  if (!peer.record) return "it has published no WireGuard key; see its condition NetworkDegraded";
  for (const Cidr& range : ranges_of(peer.pods)) {
    if (holds_any(range, inputs.host_addresses)) return "this host uses its Pod range";
    for (const port::RouteState& route : inputs.host.routes) {
      if (!route.is_ours && route.destination == range)
        return "a route of this host to its Pod range bypasses WireGuard; remove it";
    }
  }
  return {};
}

}  // namespace

bool holds_any(const Cidr& range, const std::vector<Ip>& addresses) {
  return std::ranges::any_of(addresses, [&](const Ip& each) { return range.contains(each); });
}

bool PathInputs::is_pod_address(const Ip& address) const {
  return cluster.around(address) || api::is_within(pod_ranges, address);
}

ClusterNode read_cluster_node(const api::Object& object, std::span<const Cidr> cluster) {
  json::Tree tree;
  const json::Node root = object.parse(tree);
  ClusterNode node{std::string(object.name())};
  node.is_behind_nat = api::is_behind_nat(root);
  node.role = api::encryption_role(root);
  node.record = api::wireguard_record(object);
  for (const Cidr& range : ranges_of(api::pod_cidrs(root).value_or(Networks()))) {
    if (api::is_within(cluster, range)) node.pods.set(range);
  }
  for (const json::Node each : root["status"]["addresses"]) {
    const std::optional<Ip> address = parse_ip(each["address"].string());
    if (!address || is_loopback(*address) || (address->is_ip6() && is_link_local(*address)))
      continue;
    if (each["type"].string() == "ExternalIP" && node.external.size() < kExternalAddressesMax)
      node.external.push_back(*address);
    if (each["type"].string() == "InternalIP" && !node.address(address->is_ip6()))
      (address->is_ip6() ? node.address6 : node.address4) = address;
  }
  // Through a router that keeps ports, this address works even while no relay does.
  const std::optional<Ip> seen = parse_ip(api::seen_address(root));
  if (node.is_behind_nat && seen && !is_loopback(*seen)) node.external.push_back(*seen);
  return node;
}

ChosenPath choose_path(const PathInputs& inputs, const ClusterNode& peer) {
  using Role = api::EncryptionRole;
  const ClusterNode& self = inputs.self;
  const std::optional<Cidr>& range = peer.pods.of_family(inputs.cluster.is_ip6_only());
  if (peer.role == Role::kRevoked) return {&peer, PathKind::kNone, "it is revoked"};
  if (!range) return {&peer, PathKind::kNone, "it has no Pod range"};
  const bool crosses_nat = self.is_behind_nat || peer.is_behind_nat;
  if (self.role != Role::kNone && peer.role != Role::kNone) {
    const std::string_view obstacle = obstacle_to_encryption(inputs, peer);
    if (!obstacle.empty()) return {&peer, PathKind::kNone, obstacle};
    const bool needs_relay = crosses_nat && self.role != Role::kRelay && peer.role != Role::kRelay;
    return {&peer,
            needs_relay && inputs.relay != nullptr ? PathKind::kRelay : PathKind::kWireGuard};
  }
  // The address of a node behind NAT is no way to it, and may be a stranger's.
  const std::optional<Ip>& address = peer.address(range->is_ip6());
  const bool may_tunnel = !crosses_nat && address && !holds_any(*range, inputs.host_addresses) &&
                          !inputs.is_pod_address(*address);
  return {&peer, may_tunnel && needs_vxlan(inputs.vxlan, inputs.host, {*address, peer.pods},
                                           std::binary_search(inputs.tunnelled.begin(),
                                                              inputs.tunnelled.end(), *range))
                     ? PathKind::kVxlan
                     : PathKind::kRoute};
}

}  // namespace coracle::node
