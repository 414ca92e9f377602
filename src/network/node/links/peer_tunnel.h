// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the nodes whose Pods are reached through VXLAN: those that are not neighbours.
#pragma once

#include <string>
#include <vector>

#include "port/host_network.h"
#include "port/tunnel.h"

namespace coracle::node {

std::string tunnel_link_name(std::string_view bridge);
std::string wireguard_link_name(std::string_view bridge);

bool has_address(const port::NetworkState& state, const Ip& address);  // other than loopback

struct TunnelOptions {
  std::string bridge;
  uint16_t port = 0;     // 0: no tunnel
  uint32_t pod_mtu = 0;  // 0: it follows the uplink
  port::TunnelPeer self;
};

// A peer stays in the tunnel while this node's address or the route to the peer is missing, and a
// neighbour does not enter it then: Pods would get another MTU at each flap of a link.
bool needs_vxlan(const TunnelOptions& options,
                 const port::NetworkState& state,
                 const port::TunnelPeer& node,
                 bool is_in_tunnel);
port::TunnelPlan plan_tunnel(const TunnelOptions& options,
                             const port::NetworkState& state,
                             const std::vector<port::TunnelPeer>& nodes);

class PeerTunnel {
 public:
  PeerTunnel(port::HostNetwork& host, port::Tunnel& tunnel, TunnelOptions options)
      : host_(host),
        tunnel_(tunnel),
        options_(std::move(options)) {}

  const TunnelOptions& options() const { return options_; }
  Result<port::NetworkState> read_host() { return host_.read_state(); }
  Result<> apply(const port::TunnelPlan& plan);

 private:
  port::HostNetwork& host_;
  port::Tunnel& tunnel_;
  const TunnelOptions options_;
  bool is_absent_ = false;  // known to be
};

}  // namespace coracle::node
