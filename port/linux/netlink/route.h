// SPDX-License-Identifier: GPL-2.0-or-later
// The rtnetlink requests that links are made of. Each works in the namespace of its socket.
#pragma once

#include <string>
#include <vector>

#include "base/ip.h"
#include "port/linux/netlink/netlink.h"

namespace coracle::port_linux {

struct LinkRow {
  int index = 0;
  unsigned flags = 0;  // IFF_*
  std::string name;
  uint32_t mtu = 0;
  int master = 0;
  std::string kind = {};  // "bridge", "veth"; empty for hardware
  std::string mac = {};
  bool has_hairpin = false;
  bool is_ethernet = false;
  std::string settings = {};  // the attributes that are specific to its kind
  std::string alias = {};
};

// Of IPv6, only those that are good for new connections.
struct AddressRow {
  int link = 0;
  Cidr address;
  unsigned char scope = 0;
};

struct RouteRow {
  Cidr destination;
  int link = 0;
  uint32_t metric = 0;
  unsigned char protocol = 0;  // who made it
  std::optional<Ip> gateway = {};
  uint32_t mtu = 0;
};

// What marks the routes to pods of other nodes as ours (any number that no routing daemon uses).
inline constexpr unsigned char kGatewayRoute = 67;
inline constexpr unsigned char kLinkRoute = 68;  // marks our other routes

inline bool is_our_route(const RouteRow& route) {
  return route.protocol == kGatewayRoute || route.protocol == kLinkRoute;
}

// The hardware address of a bridge or Pod: this prefix and the last four bytes of its address.
inline constexpr std::string_view kMacPrefix = "\x0a\x58";
std::string mac_for(const Ip& address);

inline constexpr const char* kWireGuardAlias = "coracle-wireguard";

inline bool is_our_tunnel(const LinkRow& link) {
  return link.alias == kWireGuardAlias ||
         (link.kind == "vxlan" && link.mac.starts_with(kMacPrefix));
}

struct Route {
  Cidr destination;
  int link = 0;               // 0: the one that leads to the gateway
  std::optional<Ip> gateway;  // none: scope link
  bool is_on_link = false;  // the gateway is a neighbour, although no network of the link holds it
  uint32_t mtu = 0;         // 0: that of the link
};

Result<std::vector<LinkRow>> list_links(Netlink& netlink);
Result<std::vector<AddressRow>> list_addresses(Netlink& netlink);
Result<std::vector<RouteRow>> list_routes(Netlink& netlink);           // of the main table
Result<LinkRow> find_link(Netlink& netlink, const std::string& name);  // kNotFound
Result<int> link_index(Netlink& netlink, const std::string& name);     // kNotFound

Result<> add_bridge(Netlink& netlink, const std::string& name, const Ip& address);
// The other end is born as "eth0" in that namespace, with `mac` or else a random address.
Result<> add_veth(Netlink& netlink,
                  const std::string& name,
                  const std::string& network_namespace,
                  std::string_view mac = {});
Result<> delete_link(Netlink& netlink, const std::string& name);
Result<> set_link_up(Netlink& netlink, int index);
Result<> set_link_mtu(Netlink& netlink, int index, uint32_t mtu);
Result<> set_link_mac(Netlink& netlink, int index, std::string_view mac);
Result<> set_master(Netlink& netlink, int index, int bridge);
Result<> set_hairpin(Netlink& netlink, int index);
// Existing is fine. Nobody is asked whether an IPv6 address is taken: that would take a second.
Result<> add_address(Netlink& netlink, int index, const Cidr& address, uint8_t scope = 0);
Result<> delete_address(Netlink& netlink, int index, const Cidr& address);
Result<> put_route(Netlink& netlink, const Route& route);
Result<> delete_route(Netlink& netlink, const RouteRow& route);

}  // namespace coracle::port_linux
