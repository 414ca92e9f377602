// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/links.h"

#include <algorithm>

#include <linux/if_link.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "port/linux/netlink/namespace.h"
#include "port/linux/netlink/route.h"
#include "port/linux/netlink/sysctl.h"
#include "port/linux/nft/forward_drop.h"

namespace coracle::port_linux {
namespace {

Result<Netlink> open_route() {
  return Netlink::open(NETLINK_ROUTE);
}

// Else any pod could tell its neighbours, and the node, that it is their way to the world, and they
// would believe it, in a cluster without IPv6 too.
Result<> ignore_routers(std::string_view link) {
  const Result<> done = set_sysctl(join({"ipv6/conf/", link, "/accept_ra"}), "0");
  return done || done.error().code == Code::kNotFound ? Result<>() : done.error();
}

// The pod holds its address as a /32 (or /128) and reaches everything, its neighbours on the bridge
// too, through the gateway. Were they reached directly, the answer of a Service's backend on the
// same bridge would go past this node's connection tracking and arrive from an address the client
// never called.
Result<> configure_inside(const port::PodLink& pod, uint32_t mtu) {
  NetworkVisit visit = TRY(NetworkVisit::enter(pod.network_namespace));
  Netlink inside = TRY(open_route());
  const int eth0 = TRY(link_index(inside, "eth0"));
  TRY(set_link_mtu(inside, eth0, mtu));
  // For the same reason the pod must not learn shorter ways.
  TRY(set_sysctl("ipv4/conf/all/accept_redirects", "0"));
  TRY(set_sysctl("ipv4/conf/eth0/accept_redirects", "0"));
  if (pod.addresses.back().address.is_ip6()) {
    TRY(set_sysctl("ipv6/conf/all/disable_ipv6", "0"));
    TRY(set_sysctl("ipv6/conf/eth0/accept_redirects", "0"));
  }
  TRY(ignore_routers("eth0"));
  const int lo = TRY(link_index(inside, "lo"));
  TRY(set_link_up(inside, lo));
  TRY(set_link_up(inside, eth0));
  const std::vector<RouteRow> routes = TRY(list_routes(inside));
  for (const port::PodAddress& each : pod.addresses) {
    const uint8_t host = each.gateway.bits();
    TRY(add_address(inside, eth0, {each.address.address, host}));
    TRY(put_route(inside, {{each.gateway, host}, eth0, {}}));
    // A repair leaves the default route that the Pod has asked for on a second interface.
    const bool is_moved = std::ranges::any_of(routes, [&](const RouteRow& route) {
      return is_our_route(route) && route.link != eth0 && route.destination.prefix == 0 &&
             route.destination.is_ip6() == each.gateway.is_ip6();
    });
    if (!is_moved) TRY(put_route(inside, {Cidr(each.gateway, 0), eth0, each.gateway}));
  }
  return {};
}

bool has_eth0(const port::PodLink& pod) {
  Result<NetworkVisit> visit = NetworkVisit::enter(pod.network_namespace);
  Result<Netlink> inside = visit ? open_route() : fail(Code::kIo, "");
  return inside && link_index(*inside, "eth0");
}

Result<> ensure_veth(Netlink& netlink, const port::PodLink& pod) {
  if (link_index(netlink, pod.host_name)) {
    if (has_eth0(pod)) return {};
    TRY(delete_link(netlink, pod.host_name));  // of an earlier pod that was given the same name
  }
  return add_veth(netlink, pod.host_name, pod.network_namespace,
                  mac_for(pod.addresses.front().address.address));
}

Result<> forward_ip4(const std::string& bridge) {
  // Either of the two would be enough for the kernel to send them, and a redirect uses up the pod's
  // share of ICMP errors: a Service without endpoints could not refuse UDP. Other links keep
  // theirs.
  TRY(set_sysctl("ipv4/conf/all/send_redirects", "0"));
  TRY(set_sysctl(join({"ipv4/conf/", bridge, "/send_redirects"}), "0"));
  return set_sysctl(join({"ipv4/conf/", bridge, "/forwarding"}), "1");
}

// A node that forwards ignores routers unless told not to, and may have its address and its way out
// from them.
Result<> forward_ip6(Netlink& netlink, const std::string& bridge) {
  const std::string own = join({"ipv6/conf/", bridge});
  TRY(set_sysctl(own + "/disable_ipv6", "0"));
  const std::string forwarding = "ipv6/conf/all/forwarding";
  if (TRY(read_sysctl(forwarding)) == "1") return set_sysctl(own + "/forwarding", "1");
  std::vector<LinkRow> links = TRY(list_links(netlink));
  links.push_back({0, 0, "default"});  // those to come
  for (const LinkRow& link : links) {
    const std::string accept = join({"ipv6/conf/", link.name, "/accept_ra"});
    const Result<std::string> now = read_sysctl(accept);  // a small link has no IPv6
    if (now && *now == "1") TRY(set_sysctl(accept, "2"));
  }
  return set_sysctl(forwarding, "1");
}

int link_of_default_route(const std::vector<RouteRow>& routes, bool six) {
  const RouteRow* best = nullptr;
  for (const RouteRow& route : routes) {
    if (route.destination.prefix == 0 && route.destination.is_ip6() == six &&
        (best == nullptr || route.metric < best->metric))
      best = &route;
  }
  return best != nullptr ? best->link : 0;
}

// Ours has our hardware address, or else no port that could be the host's way to a network.
Result<bool> belongs_to_host(Netlink& netlink, const LinkRow& link) {
  if (link.kind != "bridge") return link.kind != "veth" && !is_our_tunnel(link);
  if (link.mac.starts_with(kMacPrefix)) return false;
  const std::vector<LinkRow> links = TRY(list_links(netlink));
  const std::vector<RouteRow> routes = TRY(list_routes(netlink));
  return std::ranges::any_of(links,
                             [&](const LinkRow& port) {
                               return port.master == link.index && port.kind != "veth";
                             }) ||
         std::ranges::any_of(routes, [&](const RouteRow& route) {
           return route.link == link.index && route.gateway && !is_our_route(route);
         });
}

// The kernel replaces any route that has the same destination and metric, whoever made it.
Result<> put_own_route(Netlink& netlink, const Route& route) {
  constexpr uint32_t kDefaultMetric6 = 1024;
  const Cidr wanted{route.destination.network(), route.destination.prefix};
  for (const RouteRow& other : TRY(list_routes(netlink))) {
    if (other.destination != wanted || is_our_route(other) || other.link == route.link) continue;
    if (other.metric != (wanted.is_ip6() ? kDefaultMetric6 : 0)) continue;
    if (route.gateway && other.gateway == route.gateway) return {};
    return fail(Code::kConflict, join({"the host has a route of its own to ", wanted.text()}));
  }
  return put_route(netlink, route);
}

std::vector<Cidr> routed_networks(const std::vector<RouteRow>& routes, int link, bool six) {
  std::vector<Cidr> networks;
  for (const RouteRow& route : routes) {
    if (route.link == link && route.destination.prefix > 0 && route.destination.is_ip6() == six &&
        !is_our_route(route))
      networks.push_back(route.destination);
  }
  return networks;
}

}  // namespace

Result<> RouteLinks::ensure_bridge(const std::string& name, const std::vector<Cidr>& addresses) {
  Netlink netlink = TRY(open_route());
  TRY(add_bridge(netlink, name, addresses.front().address));
  const LinkRow link = TRY(find_link(netlink, name));
  if (link.kind != "bridge" || TRY(belongs_to_host(netlink, link)))
    return fail(Code::kConflict, join({"the host uses the interface ", name,
                                       "; set the option bridge to another name"}));
  const int bridge = link.index;
  const std::string mac = mac_for(addresses.front().address);
  if (link.mac != mac) TRY(set_link_mac(netlink, bridge, mac));
  TRY(ignore_routers(name));
  // Before the link is up, or its link-local address would be unusable for up to two seconds.
  static_cast<void>(set_sysctl(join({"ipv6/conf/", name, "/accept_dad"}), "0"));
  if ((link.flags & IFF_UP) == 0) TRY(set_link_up(netlink, bridge));

  for (const Cidr& address : addresses) {
    TRY(address.is_ip6() ? forward_ip6(netlink, name).with("IPv6") : forward_ip4(name));
    TRY(add_address(netlink, bridge, address));
  }
  return {};
}

Result<> RouteLinks::connect_pod(const port::PodLink& pod) {
  if (pod.host_name.empty() || pod.host_name.size() >= IFNAMSIZ)
    return fail(Code::kBadRequest, join({"invalid interface name: ", pod.host_name}));
  Netlink netlink = TRY(open_route());
  const LinkRow bridge = TRY(find_link(netlink, pod.bridge));
  TRY(ensure_veth(netlink, pod));
  const int host_end = TRY(link_index(netlink, pod.host_name));
  TRY(set_link_mtu(netlink, host_end, bridge.mtu));
  TRY(set_master(netlink, host_end, bridge.index));
  TRY(set_hairpin(netlink, host_end));
  TRY(set_link_up(netlink, host_end));
  return configure_inside(pod, bridge.mtu).with("configure the Pod's network namespace");
}

Result<> RouteLinks::remove_link(const std::string& name) {
  Netlink netlink = TRY(open_route());
  const Result<LinkRow> link = find_link(netlink, name);
  if (link && TRY(belongs_to_host(netlink, *link))) return {};
  return delete_link(netlink, name);
}

Result<std::vector<std::string>> RouteLinks::links_with_prefix(const std::string& prefix) {
  Netlink netlink = TRY(open_route());
  std::vector<std::string> names;
  for (const LinkRow& link : TRY(list_links(netlink))) {
    if (link.name.starts_with(prefix)) names.push_back(link.name);
  }
  sort(names);
  return names;
}

Result<> RouteLinks::ensure_route(const Cidr& destination, const std::string& link) {
  Netlink netlink = TRY(open_route());
  const int index = TRY(link_index(netlink, link));
  return put_own_route(netlink, {destination, index, {}});
}

Result<> RouteLinks::ensure_route_via(const Cidr& destination, const Ip& gateway) {
  Netlink netlink = TRY(open_route());
  return put_own_route(netlink, {destination, 0, gateway});
}

Result<std::vector<Cidr>> RouteLinks::routes_via_gateways() {
  Netlink netlink = TRY(open_route());
  std::vector<Cidr> destinations;
  for (const RouteRow& route : TRY(list_routes(netlink))) {
    if (route.protocol == kGatewayRoute) destinations.push_back(route.destination);
  }
  return destinations;
}

Result<> RouteLinks::remove_route(const Cidr& destination) {
  Netlink netlink = TRY(open_route());
  const Cidr wanted{destination.network(), destination.prefix};
  for (const RouteRow& route : TRY(list_routes(netlink))) {
    if (route.destination == wanted && is_our_route(route)) return delete_route(netlink, route);
  }
  return {};
}

Result<std::vector<port::HostAddress>> RouteLinks::addresses() {
  Netlink netlink = TRY(open_route());
  const std::vector<LinkRow> links = TRY(list_links(netlink));
  const std::vector<RouteRow> routes = TRY(list_routes(netlink));
  const int uplinks[] = {link_of_default_route(routes, false), link_of_default_route(routes, true)};
  struct Ranked {
    int rank;
    port::HostAddress address;
  };
  std::vector<Ranked> found;
  for (const AddressRow& row : TRY(list_addresses(netlink))) {
    const auto link =
        std::ranges::find_if(links, [&](const LinkRow& l) { return l.index == row.link; });
    if (link == links.end() || (link->flags & IFF_UP) == 0 || is_our_tunnel(*link)) continue;
    const bool loopback = (link->flags & IFF_LOOPBACK) != 0;
    const bool six = row.address.is_ip6();
    if (row.scope != RT_SCOPE_UNIVERSE && (six || !loopback)) continue;
    const int rank = loopback ? 2 : (row.link == uplinks[six] ? 0 : 1);
    found.push_back({six ? rank + 3 : rank,
                     {link->name, row.address, rank == 0, routed_networks(routes, row.link, six)}});
  }
  sort(found, [](const Ranked& a, const Ranked& b) { return a.rank < b.rank; });
  std::vector<port::HostAddress> addresses;
  addresses.reserve(found.size());
  for (Ranked& ranked : found)
    addresses.push_back(std::move(ranked.address));
  return addresses;
}

Result<port::NetworkState> RouteLinks::read_state() {
  Netlink netlink = TRY(open_route());
  const std::vector<LinkRow> links = TRY(list_links(netlink));
  const std::vector<AddressRow> all_addresses = TRY(list_addresses(netlink));
  const auto name_of = [&links](int index) {
    const auto found = std::ranges::find(links, index, &LinkRow::index);
    return found == links.end() ? std::string() : found->name;
  };
  port::NetworkState state;
  for (const LinkRow& link : links) {
    state.links.push_back({link.name,
                           name_of(link.master),
                           (link.flags & IFF_UP) != 0,
                           (link.flags & IFF_LOOPBACK) != 0,
                           link.has_hairpin,
                           link.mtu,
                           {},
                           (link.flags & IFF_RUNNING) != 0,
                           link.is_ethernet && (link.flags & IFF_NOARP) == 0});
    for (const AddressRow& row : all_addresses) {
      if (row.link != link.index) continue;
      const bool repeats_bridge =
          is_our_tunnel(link) && row.address.prefix == row.address.address.bits();
      if (!repeats_bridge) state.links.back().addresses.push_back(row.address);
    }
  }
  for (const RouteRow& route : TRY(list_routes(netlink))) {
    state.routes.push_back(
        {route.destination, name_of(route.link), route.gateway, route.metric, is_our_route(route)});
  }
  return state;
}

Result<std::string> RouteLinks::find_forward_drop(const Cidr& pods, const std::string& pod_link) {
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  return find_dropping_chain(netlink, pods, pod_link);
}

Result<> RouteLinks::set_mtu(const std::string& link, uint32_t mtu) {
  Netlink netlink = TRY(open_route());
  return set_link_mtu(netlink, TRY(link_index(netlink, link)), mtu);
}

Result<> RouteLinks::remove_address(const std::string& link, const Cidr& address) {
  Netlink netlink = TRY(open_route());
  return delete_address(netlink, TRY(link_index(netlink, link)), address);
}

}  // namespace coracle::port_linux
