// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/api/overlap.h"

#include "base/bytes.h"

namespace coracle::node {

std::vector<Ip> host_addresses(const port::NetworkState& state, std::string_view bridge) {
  std::vector<Ip> all;
  for (const port::LinkState& link : state.links) {
    for (const Cidr& address : link.addresses) {
      if (link.name != bridge && link.is_up) all.push_back(address.address);
    }
  }
  for (const port::RouteState& route : state.routes) {
    if (route.gateway && !route.is_ours && route.link != bridge) all.push_back(*route.gateway);
  }
  return all;
}

std::optional<Overlap> find_overlap(const port::NetworkState& state,
                                    std::string_view bridge,
                                    const Cidr& range) {
  std::optional<Overlap> found;
  for (const port::LinkState& link : state.links) {
    for (const Cidr& address : link.addresses) {
      const bool is_inside = range.contains(address.address);
      if (link.name == bridge || !link.is_up || (!is_inside && !address.contains(range))) continue;
      const Cidr network(address.network(), address.prefix);
      found = {join({"the network ", network.text(), " of ", link.name}), is_inside};
      if (is_inside) return found;
    }
  }
  for (const port::RouteState& route : state.routes) {
    if (route.gateway && !route.is_ours && route.link != bridge && range.contains(*route.gateway))
      return Overlap{join({"the router ", route.gateway->text(), " of ", route.link}), true};
  }
  return found;
}

}  // namespace coracle::node
