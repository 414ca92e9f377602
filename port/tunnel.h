// SPDX-License-Identifier: GPL-2.0-or-later
// The VXLAN link to the Pods of nodes that are not neighbours (RFC 7348), as plain data. It carries
// both families over that of the nodes' addresses, and stays when the daemon ends.
#pragma once

#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"

namespace coracle::port {

// The Ethernet, VXLAN, UDP and IP headers.
inline uint32_t tunnel_overhead(const Ip& node_address) {
  return node_address.is_ip6() ? 70 : 50;
}

struct TunnelPeer {
  Ip address;  // of the node
  Networks pods;
  friend bool operator==(const TunnelPeer&, const TunnelPeer&) = default;
};

struct TunnelPlan {
  std::string link;
  std::string pod_link;  // what comes from there may not pass as a packet of the tunnel
  uint16_t port = 0;
  uint32_t mtu = 0;
  TunnelPeer self;
  std::vector<TunnelPeer> peers = {};  // no other source is accepted
};

class Tunnel {
 public:
  virtual ~Tunnel() = default;
  // Makes link, filter, neighbours and routes equal to the plan, and changes nothing that is right.
  // Without peers it removes them all. kConflict: the host has a link of that name.
  virtual Result<> apply(const TunnelPlan& plan) = 0;
};

}  // namespace coracle::port
