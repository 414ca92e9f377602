// SPDX-License-Identifier: GPL-2.0-or-later
// Network links, addresses and routes of the node and of pod network namespaces (rtnetlink).
#pragma once

#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"

namespace coracle::port {

struct PodAddress {
  Cidr address;  // of eth0 inside, e.g. 10.42.0.5/24
  Ip gateway;    // default route inside
};

inline std::string network_namespace_of(int64_t pid) {
  return "/proc/" + std::to_string(pid) + "/ns/net";
}

struct PodLink {
  std::string network_namespace;      // the path of the pod's
  std::string host_name;              // name of the host end, <= 15 characters
  std::string bridge;                 // the host end is enslaved to it
  std::vector<PodAddress> addresses;  // one a family
};

struct HostAddress {
  std::string link;
  Cidr address;
  bool has_default_route = false;  // the best one of its family uses this link
  std::vector<Cidr> routes = {};  // other networks of its family that the host routes over the link
};

class Links {
 public:
  virtual ~Links() = default;
  // Creates the bridge, gives it the addresses (one a family, IPv4 first), sets it up and lets it
  // forward; see also port/forwarding.h. Idempotent. An error about IPv6 leaves all done that IPv4
  // needs. kConflict: the host has a link of that name for another purpose.
  virtual Result<> ensure_bridge(const std::string& name, const std::vector<Cidr>& addresses) = 0;
  // veth pair, eth0 and lo up inside, addresses, default routes; hairpin mode on the bridge port.
  // Both ends get the bridge's MTU. Idempotent.
  virtual Result<> connect_pod(const PodLink& pod) = 0;
  virtual Result<> remove_link(const std::string& name) = 0;  // absent is fine
  virtual Result<std::vector<std::string>> links_with_prefix(const std::string& prefix) = 0;
  // `destination` via device `link` (scope link). Idempotent; used for the Service CIDR, which
  // needs a route on nodes without a default route. Routes of the host are never replaced
  // (kConflict) or removed.
  virtual Result<> ensure_route(const Cidr& destination, const std::string& link) = 0;
  // `destination` by way of `gateway`, which must be a neighbour: the pods of another node.
  // Idempotent; a new gateway takes the place of the old one.
  virtual Result<> ensure_route_via(const Cidr& destination, const Ip& gateway) = 0;
  virtual Result<std::vector<Cidr>> routes_via_gateways() = 0;  // those made by ensure_route_via
  virtual Result<> remove_route(const Cidr& destination) = 0;   // absent is fine
  // Global-scope addresses of links that are up, IPv4 before IPv6; of each family the one of the
  // default route first, loopback last. Of IPv6 none that is temporary, deprecated or still being
  // checked, and never ::1.
  virtual Result<std::vector<HostAddress>> addresses() = 0;
};

}  // namespace coracle::port
