// SPDX-License-Identifier: GPL-2.0-or-later
// The links, addresses and routes that the node has now, whoever made them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"

namespace coracle::port {

struct LinkState {
  std::string name;
  std::string master;  // the bridge that it is a port of
  bool is_up = false;
  bool is_loopback = false;
  bool has_hairpin = false;
  uint32_t mtu = 0;
  std::vector<Cidr> addresses;  // without those of the bridge that port::Tunnel repeats
  bool has_carrier = false;
  bool has_neighbours = false;  // Ethernet with ARP, unlike WireGuard, TUN or PPP
};

// A unicast route of the main table.
struct RouteState {
  Cidr destination;
  std::string link;
  std::optional<Ip> gateway;
  uint32_t metric = 0;
  bool is_ours = false;  // port::Links made it
};

struct NetworkState {
  std::vector<LinkState> links;
  std::vector<RouteState> routes;

  // The link on which ARP or neighbour discovery would find `address`, by the link's networks or a
  // route of the host without a gateway. One with a carrier is preferred. Null: there is none.
  const LinkState* link_beside(const Ip& address) const {
    const LinkState* found = nullptr;
    for (const LinkState& link : links) {
      bool is_beside = false;
      for (const Cidr& network : link.addresses)
        is_beside = is_beside || network.contains(address);
      for (const RouteState& route : routes) {
        is_beside =
            is_beside || (!route.gateway && !route.is_ours && route.destination.prefix > 0 &&
                          route.link == link.name && route.destination.contains(address));
      }
      if (is_beside && link.has_neighbours && (found == nullptr || !found->has_carrier))
        found = &link;
    }
    return found;
  }
};

class HostNetwork {
 public:
  virtual ~HostNetwork() = default;
  virtual Result<NetworkState> read_state() = 0;
  virtual Result<> set_mtu(const std::string& link, uint32_t mtu) = 0;
  virtual Result<> remove_address(const std::string& link, const Cidr& address) = 0;
  // Names a chain of the host's firewall that drops forwarded packets and makes no exception for
  // `pods` or `pod_link`, as in "ip filter FORWARD". Empty: there is none.
  virtual Result<std::string> find_forward_drop(const Cidr& pods, const std::string& pod_link) = 0;
};

}  // namespace coracle::port
