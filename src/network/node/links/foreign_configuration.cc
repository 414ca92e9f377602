// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/links/foreign_configuration.h"

#include <algorithm>

#include "base/bytes.h"
#include "network/api/links.h"
#include "network/node/links/peer_tunnel.h"

namespace coracle::node {

std::string find_foreign_configuration(const port::NetworkState& state,
                                       std::string_view bridge,
                                       const std::vector<Cidr>& own_ranges) {
  constexpr Cidr kLinkLocal6{Ip(Ip::Bytes{0xfe, 0x80}), 10};  // the kernel gives each link one
  const std::vector<std::string> prefixes = pod_link_prefixes(bridge);
  const std::string tunnel = tunnel_link_name(bridge);
  const auto is_foreign = [&](std::string_view link, const Ip& address) {
    if (kLinkLocal6.contains(address)) return false;
    if (link != bridge && link != tunnel) return has_any_prefix(link, prefixes);
    return std::ranges::none_of(own_ranges, [&](const Cidr& own) { return own.contains(address); });
  };
  for (const port::LinkState& link : state.links) {
    for (const Cidr& address : link.addresses) {
      if (is_foreign(link.name, address.address))
        return join({"another program added the address ", address.text(), " to ", link.name});
    }
  }
  for (const port::RouteState& route : state.routes) {
    if (route.is_ours || !is_foreign(route.link, route.destination.address)) continue;
    // An administrator may route a network through a Pod, such as a VPN gateway.
    if (route.gateway && route.destination.prefix > 0 && route.link == bridge) continue;
    return join(
        {"another program added a route to ", route.destination.text(), " on ", route.link});
  }
  return {};
}

std::string find_pod_range_conflict(const port::NetworkState& state,
                                    std::string_view bridge,
                                    const Cidr& gateway) {
  for (const port::LinkState& link : state.links) {
    for (const Cidr& each : link.addresses) {
      if (link.name == bridge && each.address != gateway.address && gateway.contains(each.address))
        return join({"the address ", each.text(), " of ", bridge});
    }
  }
  for (const port::RouteState& route : state.routes) {
    const Cidr& to = route.destination;
    if (to.address == gateway.address) continue;  // The tunnel has this address too.
    if (route.link != bridge && to.prefix > gateway.prefix && gateway.contains(to.address))
      return join({"the route to ", to.text(), " on ", route.link});
  }
  return {};
}

}  // namespace coracle::node
