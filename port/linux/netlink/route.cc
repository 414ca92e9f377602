// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/route.h"

#include <algorithm>

#include <fcntl.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <net/if_arp.h>

#include "base/bytes.h"
#include "port/linux/netlink/attributes.h"

namespace coracle::port_linux {
namespace {

constexpr int kListTriesMax = 100;

template <class Row>
using Rows = std::vector<Row>;

bool is_ours(unsigned char family) {
  return family == kIpv4.number || family == kIpv6.number;
}

int take_link(const nlmsghdr* header, void* out) {
  const auto* info = static_cast<const ifinfomsg*>(mnl_nlmsg_get_payload(header));
  Attributes attributes;
  mnl_attr_parse(header, sizeof *info, Attributes::take, &attributes);
  const Attributes details = attributes.nested(IFLA_LINKINFO);
  const bool has_hairpin = details.text(IFLA_INFO_SLAVE_KIND) == "bridge" &&
                           details.nested(IFLA_INFO_SLAVE_DATA).bytes(IFLA_BRPORT_MODE) == "\x01";
  static_cast<Rows<LinkRow>*>(out)->push_back(
      {info->ifi_index, info->ifi_flags, attributes.text(IFLA_IFNAME), attributes.u32(IFLA_MTU),
       static_cast<int>(attributes.u32(IFLA_MASTER)), details.text(IFLA_INFO_KIND),
       std::string(attributes.bytes(IFLA_ADDRESS)), has_hairpin, info->ifi_type == ARPHRD_ETHER,
       std::string(details.bytes(IFLA_INFO_DATA)), attributes.text(IFLA_IFALIAS)});
  return MNL_CB_OK;
}

int take_address(const nlmsghdr* header, void* out) {
  const auto* info = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(header));
  constexpr unsigned kUnfit = IFA_F_TEMPORARY | IFA_F_DEPRECATED | IFA_F_TENTATIVE;
  if (info->ifa_family == kIpv6.number && (info->ifa_flags & kUnfit) != 0) return MNL_CB_OK;
  Attributes attributes;
  mnl_attr_parse(header, sizeof *info, Attributes::take, &attributes);
  const unsigned type = attributes.at[IFA_LOCAL] != nullptr ? IFA_LOCAL : IFA_ADDRESS;
  const std::optional<Ip> ip = attributes.ip(type, info->ifa_family);
  if (ip && is_ours(info->ifa_family))
    static_cast<Rows<AddressRow>*>(out)->push_back(
        {static_cast<int>(info->ifa_index), {*ip, info->ifa_prefixlen}, info->ifa_scope});
  return MNL_CB_OK;
}

int take_route(const nlmsghdr* header, void* out) {
  const auto* info = static_cast<const rtmsg*>(mnl_nlmsg_get_payload(header));
  if (info->rtm_table != RT_TABLE_MAIN || info->rtm_type != RTN_UNICAST) return MNL_CB_OK;
  Attributes attributes;
  mnl_attr_parse(header, sizeof *info, Attributes::take, &attributes);
  const std::optional<Ip> ip = attributes.ip(RTA_DST, info->rtm_family);
  if (!ip || !is_ours(info->rtm_family)) return MNL_CB_OK;
  static_cast<Rows<RouteRow>*>(out)->push_back({{*ip, info->rtm_dst_len},
                                                static_cast<int>(attributes.u32(RTA_OIF)),
                                                attributes.u32(RTA_PRIORITY),
                                                info->rtm_protocol,
                                                Ip::of(attributes.bytes(RTA_GATEWAY)),
                                                attributes.nested(RTA_METRICS).u32(RTAX_MTU)});
  return MNL_CB_OK;
}

// Long lists come in parts: one that has changed between two of them is asked for again.
template <class Row>
Result<Rows<Row>> list(Netlink& netlink, Message& message, mnl_cb_t take, std::string_view what) {
  for (int tries = 1;; ++tries) {
    Rows<Row> rows;
    const Result<> told = netlink.dump(message, take, &rows, what);
    if (told) return rows;
    if (told.error().code != Code::kConflict || tries == kListTriesMax) return told.error();
    netlink = TRY(Netlink::open(NETLINK_ROUTE));  // the rest of the list is still in the old one
  }
}

Result<> accept(Result<> result, Code fine) {
  if (!result && result.error().code == fine) return {};
  return result;
}

// Strings in link messages are ended by a NUL.
void put_name(Message& message, const std::string& name) {
  mnl_attr_put_strz(message.get(), IFLA_IFNAME, name.c_str());
}

Message address_message(uint16_t type, uint16_t flags, int index, const Cidr& address) {
  Message message(type, flags);
  ifaddrmsg& info = message.extra<ifaddrmsg>();
  info.ifa_family = family_of(address).number;
  info.ifa_prefixlen = address.prefix;
  info.ifa_scope = RT_SCOPE_UNIVERSE;
  info.ifa_flags = address.is_ip6() ? IFA_F_NODAD : 0;
  info.ifa_index = static_cast<uint32_t>(index);
  put_ip(message, IFA_LOCAL, address.address);
  put_ip(message, IFA_ADDRESS, address.address);
  return message;
}

Message change_link(int index) {
  Message message(RTM_NEWLINK, 0);
  message.extra<ifinfomsg>().ifi_index = index;
  return message;
}

}  // namespace

Result<std::vector<LinkRow>> list_links(Netlink& netlink) {
  Message message(RTM_GETLINK, NLM_F_DUMP);
  message.extra<ifinfomsg>();
  return list<LinkRow>(netlink, message, take_link, "list links");
}

Result<std::vector<AddressRow>> list_addresses(Netlink& netlink) {
  Message message(RTM_GETADDR, NLM_F_DUMP);
  message.extra<ifaddrmsg>();
  return list<AddressRow>(netlink, message, take_address, "list addresses");
}

Result<std::vector<RouteRow>> list_routes(Netlink& netlink) {
  Message message(RTM_GETROUTE, NLM_F_DUMP);
  message.extra<rtmsg>();
  return list<RouteRow>(netlink, message, take_route, "list routes");
}

// The whole list grows with the number of Pods. It only tells a missing link from other failures.
Result<LinkRow> find_link(Netlink& netlink, const std::string& name) {
  Message message(RTM_GETLINK, NLM_F_ACK);
  message.extra<ifinfomsg>();
  put_name(message, name.substr(0, IFNAMSIZ - 1));
  std::vector<LinkRow> links;
  if (!netlink.dump(message, take_link, &links, "find link")) links = TRY(list_links(netlink));
  const auto found =
      std::ranges::find_if(links, [&](const LinkRow& link) { return link.name == name; });
  if (found == links.end()) return fail(Code::kNotFound, join({"no such interface: ", name}));
  return *found;
}

Result<int> link_index(Netlink& netlink, const std::string& name) {
  return TRY(find_link(netlink, name)).index;
}

std::string mac_for(const Ip& address) {
  return join({kMacPrefix, address.bytes().substr(address.bytes().size() - 4)});
}

// An address of its own: without one a bridge takes the lowest of its ports, and every pod that
// comes or goes would invalidate what the others know about their gateway.
Result<> add_bridge(Netlink& netlink, const std::string& name, const Ip& address) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.extra<ifinfomsg>();
  put_name(message, name);
  const std::string mac = mac_for(address);
  mnl_attr_put(message.get(), IFLA_ADDRESS, mac.size(), mac.data());
  nlattr* info = mnl_attr_nest_start(message.get(), IFLA_LINKINFO);
  mnl_attr_put_str(message.get(), IFLA_INFO_KIND, "bridge");
  mnl_attr_nest_end(message.get(), info);
  return accept(netlink.talk(message, join({"add bridge ", name})), Code::kAlreadyExists);
}

Result<> add_veth(Netlink& netlink,
                  const std::string& name,
                  const std::string& network_namespace,
                  std::string_view mac) {
  const Fd target(::open(network_namespace.c_str(), O_RDONLY | O_CLOEXEC));
  if (!target.valid()) return os_error(errno, network_namespace);
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.extra<ifinfomsg>();
  put_name(message, name);
  nlattr* info = mnl_attr_nest_start(message.get(), IFLA_LINKINFO);
  mnl_attr_put_str(message.get(), IFLA_INFO_KIND, "veth");
  nlattr* data = mnl_attr_nest_start(message.get(), IFLA_INFO_DATA);
  nlattr* peer = mnl_attr_nest_start(message.get(), VETH_INFO_PEER);
  message.extra<ifinfomsg>();
  put_name(message, "eth0");
  if (!mac.empty()) mnl_attr_put(message.get(), IFLA_ADDRESS, mac.size(), mac.data());
  mnl_attr_put_u32(message.get(), IFLA_NET_NS_FD, static_cast<uint32_t>(target.get()));
  mnl_attr_nest_end(message.get(), peer);
  mnl_attr_nest_end(message.get(), data);
  mnl_attr_nest_end(message.get(), info);
  return netlink.talk(message, join({"add veth ", name}));
}

Result<> delete_link(Netlink& netlink, const std::string& name) {
  const Result<int> index = link_index(netlink, name);
  if (!index && index.error().code == Code::kNotFound) return {};
  if (!index) return index.error();
  Message message(RTM_DELLINK, 0);
  message.extra<ifinfomsg>().ifi_index = *index;
  return netlink.talk(message, join({"delete link ", name}));
}

Result<> set_link_up(Netlink& netlink, int index) {
  Message message(RTM_NEWLINK, 0);
  ifinfomsg& info = message.extra<ifinfomsg>();
  info.ifi_index = index;
  info.ifi_flags = info.ifi_change = IFF_UP;
  return netlink.talk(message, "set link up");
}

Result<> set_link_mtu(Netlink& netlink, int index, uint32_t mtu) {
  Message message = change_link(index);
  mnl_attr_put_u32(message.get(), IFLA_MTU, mtu);
  return netlink.talk(message, "set the MTU");
}

Result<> set_link_mac(Netlink& netlink, int index, std::string_view mac) {
  Message message = change_link(index);
  mnl_attr_put(message.get(), IFLA_ADDRESS, mac.size(), mac.data());
  return netlink.talk(message, "set the hardware address");
}

Result<> set_master(Netlink& netlink, int index, int bridge) {
  Message message = change_link(index);
  mnl_attr_put_u32(message.get(), IFLA_MASTER, static_cast<uint32_t>(bridge));
  return netlink.talk(message, "attach the interface to the bridge");
}

Result<> set_hairpin(Netlink& netlink, int index) {
  Message message(RTM_SETLINK, 0);
  ifinfomsg& info = message.extra<ifinfomsg>();
  info.ifi_family = AF_BRIDGE;
  info.ifi_index = index;
  nlattr* port = mnl_attr_nest_start(message.get(), IFLA_PROTINFO | NLA_F_NESTED);
  mnl_attr_put_u8(message.get(), IFLA_BRPORT_MODE, BRIDGE_MODE_HAIRPIN);
  mnl_attr_nest_end(message.get(), port);
  return netlink.talk(message, "set hairpin mode");
}

Result<> delete_address(Netlink& netlink, int index, const Cidr& address) {
  Message message = address_message(RTM_DELADDR, 0, index, address);
  return netlink.talk(message, join({"delete address ", address.text()}));
}

Result<> add_address(Netlink& netlink, int index, const Cidr& address, uint8_t scope) {
  Message message = address_message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, index, address);
  static_cast<ifaddrmsg*>(mnl_nlmsg_get_payload(message.get()))->ifa_scope = scope;
  return accept(netlink.talk(message, join({"add address ", address.text()})),
                Code::kAlreadyExists);
}

Result<> put_route(Netlink& netlink, const Route& route) {
  Message message(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE);
  rtmsg& info = message.extra<rtmsg>();
  info.rtm_family = family_of(route.destination).number;
  info.rtm_dst_len = route.destination.prefix;
  info.rtm_table = RT_TABLE_MAIN;
  info.rtm_protocol = route.link == 0 ? kGatewayRoute : kLinkRoute;
  info.rtm_scope = route.gateway ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK;
  info.rtm_type = RTN_UNICAST;
  info.rtm_flags = route.is_on_link ? RTNH_F_ONLINK : 0;
  if (route.destination.prefix > 0) put_ip(message, RTA_DST, route.destination.network());
  if (route.gateway) put_ip(message, RTA_GATEWAY, *route.gateway);
  if (route.link != 0) mnl_attr_put_u32(message.get(), RTA_OIF, static_cast<uint32_t>(route.link));
  if (route.mtu != 0) {
    nlattr* metrics = mnl_attr_nest_start(message.get(), RTA_METRICS);
    mnl_attr_put_u32(message.get(), RTAX_MTU, route.mtu);
    mnl_attr_nest_end(message.get(), metrics);
  }
  return netlink.talk(message, join({"add route ", route.destination.text()}));
}

Result<> delete_route(Netlink& netlink, const RouteRow& route) {
  const Cidr& destination = route.destination;
  Message message(RTM_DELROUTE, 0);
  rtmsg& info = message.extra<rtmsg>();
  info.rtm_protocol = route.protocol;  // the host may have another route to the same network
  info.rtm_family = family_of(destination).number;
  info.rtm_dst_len = destination.prefix;
  info.rtm_table = RT_TABLE_MAIN;
  info.rtm_scope = RT_SCOPE_NOWHERE;  // any
  put_ip(message, RTA_DST, destination.network());
  return netlink.talk(message, join({"delete route ", destination.text()}));
}

}  // namespace coracle::port_linux
