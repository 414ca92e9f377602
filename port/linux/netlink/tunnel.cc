// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/tunnel.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <set>

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include "base/bytes.h"
#include "port/linux/netlink/attributes.h"
#include "port/linux/netlink/sysctl.h"

namespace coracle::port_linux {
namespace {

// With AF_BRIDGE a forwarding entry, whose address is the node that the hardware address is on.
struct Neighbour {
  uint8_t family = 0;
  Ip address;
  std::string mac;
  friend auto operator<=>(const Neighbour&, const Neighbour&) = default;
};

struct NeighbourList {
  int link = 0;
  std::set<Neighbour> permanent = {};
};

// Ends with the IPv4 range, or with the IPv6 range folded to 32 bits. That keeps the ranges of a
// cluster apart, since they differ within 32 adjacent bits. Admission refuses an added range that
// would collide.
Ip tunnel_gateway6(const port::TunnelPeer& peer) {
  Ip::Bytes bytes{0xfe, 0x80};
  const Ip network = peer.pods.primary().network();
  size_t index = 0;
  for (const char byte : network.bytes())
    bytes[12 + index++ % 4] ^= static_cast<uint8_t>(byte);
  return Ip(bytes);
}

// Neither a Pod nor the bridge has the first address of an IPv4 range.
Ip tunnel_gateway(const port::TunnelPeer& peer, const Cidr& range) {
  return range.is_ip6() ? tunnel_gateway6(peer) : range.network();
}

std::string tunnel_mac(const port::TunnelPeer& peer) {
  return mac_for(tunnel_gateway6(peer));
}

uint16_t local_address_attribute(const port::TunnelPlan& plan) {
  return plan.self.address.is_ip6() ? IFLA_VXLAN_LOCAL6 : IFLA_VXLAN_LOCAL;
}

int take_neighbour(const nlmsghdr* header, void* out) {
  NeighbourList& list = *static_cast<NeighbourList*>(out);
  const auto* info = static_cast<const ndmsg*>(mnl_nlmsg_get_payload(header));
  if (info->ndm_ifindex != list.link || (info->ndm_state & NUD_PERMANENT) == 0) return MNL_CB_OK;
  Attributes attributes;
  mnl_attr_parse(header, sizeof *info, Attributes::take, &attributes);
  if (const std::optional<Ip> address = Ip::of(attributes.bytes(NDA_DST)))
    list.permanent.insert({info->ndm_family, *address, std::string(attributes.bytes(NDA_LLADDR))});
  return MNL_CB_OK;
}

Result<std::set<Neighbour>> list_neighbours(Netlink& netlink, int link) {
  NeighbourList list{link};
  for (const int family : {AF_UNSPEC, AF_BRIDGE}) {
    Message message(RTM_GETNEIGH, NLM_F_DUMP);
    message.extra<ndmsg>().ndm_family = static_cast<uint8_t>(family);
    TRY(netlink.dump(message, take_neighbour, &list, "list neighbours"));
  }
  return std::move(list.permanent);
}

Result<> change_neighbour(Netlink& netlink, uint16_t type, int link, const Neighbour& neighbour) {
  Message message(type, type == RTM_NEWNEIGH ? NLM_F_CREATE | NLM_F_REPLACE : 0);
  ndmsg& info = message.extra<ndmsg>();
  info.ndm_family = neighbour.family;
  info.ndm_ifindex = link;
  info.ndm_state = NUD_PERMANENT;
  info.ndm_flags = neighbour.family == AF_BRIDGE ? NTF_SELF : 0;
  put_ip(message, NDA_DST, neighbour.address);
  mnl_attr_put(message.get(), NDA_LLADDR, neighbour.mac.size(), neighbour.mac.data());
  return netlink.talk(message, join({"change the neighbour ", neighbour.address.text()}));
}

Result<> repair_neighbours(Netlink& netlink, int link, const port::TunnelPlan& plan) {
  std::set<Neighbour> wanted;
  for (const port::TunnelPeer& peer : plan.peers) {
    wanted.insert({AF_BRIDGE, peer.address, tunnel_mac(peer)});
    for (const Cidr& range : ranges_of(peer.pods))
      wanted.insert({family_of(range).number, tunnel_gateway(peer, range), tunnel_mac(peer)});
  }
  for (const Neighbour& each : TRY(list_neighbours(netlink, link))) {
    if (wanted.erase(each) == 0) TRY(change_neighbour(netlink, RTM_DELNEIGH, link, each));
  }
  for (const Neighbour& each : wanted)
    TRY(change_neighbour(netlink, RTM_NEWNEIGH, link, each));
  return {};
}

Result<> repair_tunnel_routes(Netlink& netlink, int link, const port::TunnelPlan& plan) {
  std::map<Cidr, Ip> wanted;
  for (const port::TunnelPeer& peer : plan.peers) {
    for (const Cidr& range : ranges_of(peer.pods))
      wanted[range] = tunnel_gateway(peer, range);
  }
  for (const RouteRow& route : TRY(list_routes(netlink))) {
    if (route.link != link || !is_our_route(route)) continue;
    const auto found = wanted.find(route.destination);
    if (found == wanted.end())
      TRY(delete_route(netlink, route));
    else if (found->second == route.gateway)
      wanted.erase(found);
  }
  for (const auto& [destination, gateway] : wanted)
    TRY(put_route(netlink, {destination, link, gateway, !destination.is_ip6()}));
  return {};
}

bool has_settings(const LinkRow& link, const port::TunnelPlan& plan) {
  Attributes settings;
  mnl_attr_parse_payload(link.settings.data(), link.settings.size(), Attributes::take, &settings);
  const nlattr* port = settings.at[IFLA_VXLAN_PORT];
  return link.mac == tunnel_mac(plan.self) && settings.u32(IFLA_VXLAN_ID) == kTunnelVni &&
         settings.bytes(local_address_attribute(plan)) == plan.self.address.bytes() &&
         port != nullptr && ntohs(mnl_attr_get_u16(port)) == plan.port;
}

Result<LinkRow> ensure_vxlan(Netlink& netlink, const port::TunnelPlan& plan) {
  Result<LinkRow> link = find_link(netlink, plan.link);
  if (!link && link.error().code != Code::kNotFound) return link;
  if (link && !is_our_tunnel(*link))
    return fail(Code::kConflict, join({"the host uses the interface ", plan.link,
                                       "; set the option bridge to another name"}));
  if (link && has_settings(*link, plan)) return link;
  if (link) TRY(delete_link(netlink, plan.link));
  TRY(add_vxlan(netlink, plan).with("the kernel needs CONFIG_VXLAN"));
  return find_link(netlink, plan.link);
}

// It has the bridge's addresses too: what this node sends or masquerades into the tunnel needs a
// source that peers route back through it.
Result<> configure_vxlan(Netlink& netlink, const LinkRow& link, const port::TunnelPlan& plan) {
  if (link.mtu != plan.mtu) TRY(set_link_mtu(netlink, link.index, plan.mtu));
  static_cast<void>(set_sysctl(join({"ipv6/conf/", link.name, "/accept_ra"}), "0"));
  TRY(set_sysctl(join({"ipv4/conf/", link.name, "/forwarding"}), "1"));
  if ((link.flags & IFF_UP) == 0)
    TRY(set_link_up(netlink, link.index).with(join({"UDP port ", std::to_string(plan.port)})));
  if (plan.self.pods.four) TRY(add_address(netlink, link.index, {plan.self.pods.four->nth(1), 32}));
  if (!plan.self.pods.six) return {};
  TRY(set_sysctl(join({"ipv6/conf/", link.name, "/disable_ipv6"}), "0"));
  return add_address(netlink, link.index, {plan.self.pods.six->nth(1), 128});
}

}  // namespace

Result<> add_vxlan(Netlink& netlink, const port::TunnelPlan& plan) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.extra<ifinfomsg>();
  mnl_attr_put_strz(message.get(), IFLA_IFNAME, plan.link.c_str());
  const std::string mac = tunnel_mac(plan.self);
  mnl_attr_put(message.get(), IFLA_ADDRESS, mac.size(), mac.data());
  nlattr* info = mnl_attr_nest_start(message.get(), IFLA_LINKINFO);
  mnl_attr_put_str(message.get(), IFLA_INFO_KIND, "vxlan");
  nlattr* data = mnl_attr_nest_start(message.get(), IFLA_INFO_DATA);
  mnl_attr_put_u32(message.get(), IFLA_VXLAN_ID, kTunnelVni);
  put_ip(message, local_address_attribute(plan), plan.self.address);
  mnl_attr_put_u16(message.get(), IFLA_VXLAN_PORT, htons(plan.port));
  mnl_attr_put_u8(message.get(), IFLA_VXLAN_LEARNING, 0);
  mnl_attr_put_u32(message.get(), IFLA_VXLAN_AGEING, 0);  // no timer
  mnl_attr_nest_end(message.get(), data);
  mnl_attr_nest_end(message.get(), info);
  return netlink.talk(message, join({"add the VXLAN interface ", plan.link}));
}

// The link is never up without the filter.
Result<> VxlanTunnel::apply(const port::TunnelPlan& plan) {
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
  if (plan.peers.empty()) {
    TRY(watch_neighbours(0));
    const Result<LinkRow> link = find_link(netlink, plan.link);
    if (link && is_our_tunnel(*link)) TRY(delete_link(netlink, plan.link));
    return filter_.remove();
  }
  TRY(filter_.apply(plan));
  const LinkRow link = TRY(ensure_vxlan(netlink, plan));
  TRY(watch_neighbours(link.index));
  TRY(configure_vxlan(netlink, link, plan));
  TRY(repair_neighbours(netlink, link.index, plan));
  return repair_tunnel_routes(netlink, link.index, plan);
}

// The neighbours of other links change all the time, and must not wake the daemon.
Result<> VxlanTunnel::watch_neighbours(int link) {
  if (link == watched_link_) return {};
  poll_.reset();
  events_.reset();
  watched_link_ = 0;
  if (link == 0) return {};
  events_ = TRY(Netlink::open(NETLINK_ROUTE, RTMGRP_NEIGH));
  const int fd = mnl_socket_get_fd(events_->get());
  sock_filter code[] = {
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, sizeof(nlmsghdr) + offsetof(ndmsg, ndm_ifindex)},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, ntohl(static_cast<uint32_t>(link))},
      {BPF_RET | BPF_K, 0, 0, sizeof(nlmsghdr)},
      {BPF_RET | BPF_K, 0, 0, 0}};
  const sock_fprog program{std::size(code), code};
  if (::setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0)
    return os_error(errno, "filter a netlink socket");
  poll_.reset(new uv_poll_t);
  ASSERT(uv_poll_init(loop_.uv(), poll_.get(), fd) == 0);
  poll_->data = this;
  uv_poll_start(poll_.get(), UV_READABLE, on_readable);
  watched_link_ = link;
  return {};
}

void VxlanTunnel::on_readable(uv_poll_t* poll, int status, int) noexcept {
  VxlanTunnel& tunnel = *static_cast<VxlanTunnel*>(poll->data);
  if (status < 0) uv_poll_start(poll, UV_READABLE, on_readable);
  discard_input(*tunnel.events_);
  if (tunnel.watch_ != nullptr) tunnel.watch_->report_soon();
}

}  // namespace coracle::port_linux
