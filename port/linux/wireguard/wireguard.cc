// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/wireguard/wireguard.h"

#include <algorithm>

#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "port/linux/block_devices.h"
#include "port/linux/netlink/route.h"
#include "port/linux/netlink/sysctl.h"
#include "port/linux/wireguard/kernel_device.h"
#include "port/linux/wireguard/userspace_device.h"

namespace coracle::port_linux {
namespace {

// wireguard-go puts itself in the background once its socket listens, and ends with its link.
Result<> add_wireguard_link(const std::string& name) {
  Result<> added = add_kernel_device(name).with(
      "the kernel lacks CONFIG_WIREGUARD, and wireguard-go is not installed");
  if (added || !block_devices().has_program(kUserspaceProgram)) return added;
  return block_devices().run({kUserspaceProgram, name});
}

// Without a link-local address the kernel sends no packets of its own, such as router
// solicitations.
Result<> prepare_wireguard_link(Netlink& netlink, const LinkRow& link) {
  if (!is_our_tunnel(link)) {
    Message message(RTM_NEWLINK, 0);
    message.extra<ifinfomsg>().ifi_index = link.index;
    mnl_attr_put_str(message.get(), IFLA_IFALIAS, kWireGuardAlias);
    TRY(netlink.talk(message, "set the alias"));
  }
  static_cast<void>(set_sysctl(join({"ipv6/conf/", link.name, "/addr_gen_mode"}), "1"));
  static_cast<void>(set_sysctl(join({"ipv6/conf/", link.name, "/accept_ra"}), "0"));
  TRY(set_sysctl(join({"ipv4/conf/", link.name, "/send_redirects"}), "0"));
  TRY(set_sysctl(join({"ipv4/conf/", link.name, "/forwarding"}), "1"));
  return (link.flags & IFF_UP) == 0 ? set_link_up(netlink, link.index) : Result<>();
}

Result<> repair_wireguard_addresses(Netlink& netlink,
                                    const LinkRow& link,
                                    const port::WireGuardInterface& wanted) {
  for (const AddressRow& row : TRY(list_addresses(netlink))) {
    const Ip& address = row.address.address;
    if (row.link == link.index && address != wanted.control_address &&
        std::ranges::count(wanted.addresses, address) == 0)
      TRY(delete_address(netlink, link.index, row.address));
  }
  for (const Ip& address : wanted.addresses) {
    if (address.is_ip6()) TRY(set_sysctl(join({"ipv6/conf/", link.name, "/disable_ipv6"}), "0"));
    TRY(add_address(netlink, link.index, {address, address.bits()}));
  }
  return add_address(netlink, link.index, {wanted.control_address, 32}, RT_SCOPE_HOST);
}

Result<> repair_wireguard_routes(Netlink& netlink,
                                 int link,
                                 std::vector<port::WireGuardRoute> wanted) {
  sort(wanted, [](const auto& a, const auto& b) { return a.destination < b.destination; });
  std::vector<bool> is_right(wanted.size());
  for (const RouteRow& route : TRY(list_routes(netlink))) {
    if (route.link != link || !is_our_route(route)) continue;
    const auto found =
        std::ranges::lower_bound(wanted, route.destination, {}, &port::WireGuardRoute::destination);
    if (found == wanted.end() || found->destination != route.destination)
      TRY(delete_route(netlink, route));
    else
      is_right[static_cast<size_t>(found - wanted.begin())] = found->mtu == route.mtu;
  }
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (!is_right[i])
      TRY(put_route(netlink, {wanted[i].destination, link, {}, false, wanted[i].mtu}));
  }
  return {};
}

class LinuxWireGuard final : public port::WireGuard {
 public:
  Result<port::WireGuardState> open(const std::string& name) override {
    Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
    if (const Result<LinkRow> found = find_link(netlink, name);
        !found && found.error().code == Code::kNotFound)
      TRY(add_wireguard_link(name));
    const LinkRow link = TRY(find_link(netlink, name));
    if (link.kind != kKernelKind && link.kind != "tun")
      return fail(Code::kConflict, join({"the host uses the interface ", name,
                                         "; set the option bridge to another name"}));
    Result<port::WireGuardState> state =
        link.kind == kKernelKind ? read_kernel_device(name) : read_userspace_device(name);
    if (!state && state.error().code == Code::kUnavailable && is_our_tunnel(link))
      TRY(delete_link(netlink, name));
    if (!state && state.error().code == Code::kTimeout) kill_userspace_device(name);
    if (!state) return state;
    for (port::WireGuardPeer& peer : state->peers)
      sort(peer.allowed);
    return state;
  }

  Result<> change(const std::string& name, const port::WireGuardChange& change) override {
    Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
    const LinkRow link = TRY(find_link(netlink, name));
    return link.kind == kKernelKind ? change_kernel_device(name, change)
                                    : change_userspace_device(name, change);
  }

  Result<> configure(const std::string& name, const port::WireGuardInterface& wanted) override {
    Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
    const LinkRow link = TRY(find_link(netlink, name));
    if (link.mtu != wanted.mtu) TRY(set_link_mtu(netlink, link.index, wanted.mtu));
    TRY(prepare_wireguard_link(netlink, link));
    TRY(repair_wireguard_addresses(netlink, link, wanted));
    return repair_wireguard_routes(netlink, link.index, wanted.routes);
  }

  Result<> remove(const std::string& name) override {
    Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
    const Result<LinkRow> link = find_link(netlink, name);
    return link && (link->kind == kKernelKind || link->kind == "tun") ? delete_link(netlink, name)
                                                                      : Result<>();
  }
};

}  // namespace

port::WireGuard& wireguard() {
  static constinit LinuxWireGuard instance;
  return instance;
}

}  // namespace coracle::port_linux
