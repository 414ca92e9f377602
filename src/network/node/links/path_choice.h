// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses how this node's Pods reach those of another node. It is a pure function of the two Nodes
// and the host's links and routes.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/network/pod_encryption.h"
#include "network/node/links/peer_tunnel.h"

namespace coracle::node {

struct ClusterNode {
  std::string name;
  Networks pods = {};
  std::optional<Ip> address4 = {};
  std::optional<Ip> address6 = {};
  std::vector<Ip> external = {};
  bool is_behind_nat = false;
  api::EncryptionRole role = api::EncryptionRole::kNone;
  std::optional<api::WireGuardRecord> record = {};

  const std::optional<Ip>& address(bool is_ip6) const { return is_ip6 ? address6 : address4; }
  bool is_relay() const { return role == api::EncryptionRole::kRelay && record; }
  friend bool operator==(const ClusterNode&, const ClusterNode&) = default;
};

// Pod ranges outside `cluster` are left out: a node must not draw other traffic to itself.
ClusterNode read_cluster_node(const api::Object& node, std::span<const Cidr> cluster);

enum class PathKind : uint8_t { kNone, kRoute, kVxlan, kWireGuard, kRelay };

struct PathInputs {
  const ClusterNode& self;
  const Networks& cluster;
  const port::NetworkState& host;
  const std::vector<Ip>& host_addresses;
  const TunnelOptions& vxlan;
  const ClusterNode* relay = nullptr;     // the same on all nodes
  std::optional<Ip> forward = {};         // the router through which this node reaches the API
  std::span<const Cidr> tunnelled = {};   // the ranges that are routed into VXLAN now, sorted
  std::span<const Cidr> pod_ranges = {};  // those of `cluster`, and the added ones

  bool is_pod_address(const Ip& address) const;
};

// The two WireGuard kinds are where a pair starts. Probes move it between them:
// wireguard/peer_path.h.
struct ChosenPath {
  const ClusterNode* node = nullptr;
  PathKind kind = PathKind::kNone;
  std::string_view obstacle = {};  // why there is none

  bool is_encrypted() const { return kind == PathKind::kWireGuard || kind == PathKind::kRelay; }
};

ChosenPath choose_path(const PathInputs& inputs, const ClusterNode& peer);
bool holds_any(const Cidr& range, const std::vector<Ip>& addresses);

}  // namespace coracle::node
