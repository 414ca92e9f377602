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
Result<> configure_inside(const port::PodLink& pod) {
  NetworkVisit visit = TRY(NetworkVisit::enter(pod.namespace_pid));
  Netlink inside = TRY(open_route());
  const int eth0 = TRY(link_index(inside, "eth0"));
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
  for (const port::PodAddress& each : pod.addresses) {
    const uint8_t host = each.gateway.bits();
    TRY(add_address(inside, eth0, {each.address.address, host}));
    TRY(put_route(inside, {{each.gateway, host}, eth0, {}}));
    TRY(put_route(inside, {Cidr(each.gateway, 0), eth0, each.gateway}));
  }
  return {};
}

bool has_eth0(const port::PodLink& pod) {
  Result<NetworkVisit> visit = NetworkVisit::enter(pod.namespace_pid);
  Result<Netlink> inside = visit ? open_route() : fail(Code::kIo, "");
  return inside && link_index(*inside, "eth0");
}

Result<> ensure_veth(Netlink& netlink, const port::PodLink& pod) {
  if (link_index(netlink, pod.host_name)) {
    if (has_eth0(pod)) return {};
    TRY(delete_link(netlink, pod.host_name));  // of an earlier pod that was given the same name
  }
  return add_veth(netlink, pod.host_name, pod.namespace_pid);
}

// A node that forwards ignores routers unless told not to, and may have its address and its way out
// from them. The bridge asks nobody whether its own addresses are taken: for that second it could
// not look for pods.
Result<> forward_ip6(Netlink& netlink, const std::string& bridge) {
  const std::string own = join({"ipv6/conf/", bridge});
  TRY(set_sysctl(own + "/disable_ipv6", "0"));
  TRY(set_sysctl(own + "/accept_dad", "0"));
  const std::string forwarding = "ipv6/conf/all/forwarding";
  if (TRY(read_sysctl(forwarding)) == "1") return {};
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

}  // namespace

Result<> RouteLinks::ensure_bridge(const std::string& name, const std::vector<Cidr>& addresses) {
  Netlink netlink = TRY(open_route());
  TRY(add_bridge(netlink, name, addresses.front().address));
  const int bridge = TRY(link_index(netlink, name));
  TRY(ignore_routers(name));
  TRY(set_link_up(netlink, bridge));
  // Either of the two would be enough for the kernel to send them, and a redirect uses up the pod's
  // share of ICMP errors: a Service without endpoints could not refuse UDP. Other links keep
  // theirs.
  TRY(set_sysctl("ipv4/conf/all/send_redirects", "0"));
  TRY(set_sysctl(join({"ipv4/conf/", name, "/send_redirects"}), "0"));
  TRY(set_sysctl("ipv4/ip_forward", "1"));
  for (const Cidr& address : addresses) {
    if (address.is_ip6()) TRY(forward_ip6(netlink, name).with("IPv6"));
    TRY(add_address(netlink, bridge, address));
  }
  return {};
}

Result<> RouteLinks::connect_pod(const port::PodLink& pod) {
  if (pod.host_name.empty() || pod.host_name.size() >= IFNAMSIZ)
    return fail(Code::kBadRequest, join({"invalid interface name: ", pod.host_name}));
  Netlink netlink = TRY(open_route());
  const int bridge = TRY(link_index(netlink, pod.bridge));
  TRY(ensure_veth(netlink, pod));
  const int host_end = TRY(link_index(netlink, pod.host_name));
  TRY(set_master(netlink, host_end, bridge));
  TRY(set_hairpin(netlink, host_end));
  TRY(set_link_up(netlink, host_end));
  return configure_inside(pod).with("configure the Pod's network namespace");
}

Result<> RouteLinks::remove_link(const std::string& name) {
  Netlink netlink = TRY(open_route());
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
  return put_route(netlink, {destination, index, {}});
}

Result<> RouteLinks::ensure_route_via(const Cidr& destination, const Ip& gateway) {
  Netlink netlink = TRY(open_route());
  return put_route(netlink, {destination, 0, gateway});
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
  const std::vector<RouteRow> routes = TRY(list_routes(netlink));
  const bool exists = std::ranges::any_of(
      routes, [&](const RouteRow& route) { return route.destination == wanted; });
  return exists ? delete_route(netlink, destination) : Result<>();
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
    if (link == links.end() || (link->flags & IFF_UP) == 0) continue;
    const bool loopback = (link->flags & IFF_LOOPBACK) != 0;
    const bool six = row.address.is_ip6();
    if (row.scope != RT_SCOPE_UNIVERSE && (six || !loopback)) continue;
    const int rank = loopback ? 2 : (row.link == uplinks[six] ? 0 : 1);
    found.push_back({six ? rank + 3 : rank, {link->name, row.address}});
  }
  sort(found, [](const Ranked& a, const Ranked& b) { return a.rank < b.rank; });
  std::vector<port::HostAddress> addresses;
  addresses.reserve(found.size());
  for (Ranked& ranked : found)
    addresses.push_back(std::move(ranked.address));
  return addresses;
}

}  // namespace coracle::port_linux
