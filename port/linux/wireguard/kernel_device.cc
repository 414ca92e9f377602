// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/wireguard/kernel_device.h"

#include <algorithm>
#include <cstring>
#include <span>

#include <linux/genetlink.h>
#include <linux/rtnetlink.h>
#include <linux/wireguard.h>
#include <netinet/in.h>

#include "port/linux/netlink/attributes.h"
#include "port/linux/socket_address.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kRangesPerMessage = 128;  // 40 bytes each, in a Message of 8 KiB

template <class T>
T attribute_as(const Attributes& attributes, unsigned type) {
  T value{};
  attributes.bytes(type).copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

Attributes generic_attributes(const nlmsghdr* header) {
  Attributes attributes;
  mnl_attr_parse(header, sizeof(genlmsghdr), Attributes::take, &attributes);
  return attributes;
}

int take_family_id(const nlmsghdr* header, void* out) {
  *static_cast<uint16_t*>(out) =
      attribute_as<uint16_t>(generic_attributes(header), CTRL_ATTR_FAMILY_ID);
  return MNL_CB_OK;
}

int take_allowed_range(const nlattr* nest, void* out) {
  Attributes range;
  mnl_attr_parse_nested(nest, Attributes::take, &range);
  if (const std::optional<Ip> address = Ip::of(range.bytes(WGALLOWEDIP_A_IPADDR)))
    static_cast<std::vector<Cidr>*>(out)->emplace_back(
        *address, attribute_as<uint8_t>(range, WGALLOWEDIP_A_CIDR_MASK));
  return MNL_CB_OK;
}

// A peer with many ranges continues in the next message.
int take_wireguard_peer(const nlattr* nest, void* out) {
  auto& peers = *static_cast<std::vector<port::WireGuardPeer>*>(out);
  Attributes peer;
  mnl_attr_parse_nested(nest, Attributes::take, &peer);
  const auto key = attribute_as<port::WireGuardKey>(peer, WGPEER_A_PUBLIC_KEY);
  if (peers.empty() || peers.back().public_key != key)
    peers.push_back({key,
                     {},
                     attribute_as<uint16_t>(peer, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL),
                     {},
                     attribute_as<uint64_t>(peer, WGPEER_A_RX_BYTES)});
  if (peer.at[WGPEER_A_ENDPOINT] != nullptr) {
    const auto address = attribute_as<sockaddr_storage>(peer, WGPEER_A_ENDPOINT);
    const port::Endpoint endpoint = endpoint_of(reinterpret_cast<const sockaddr*>(&address));
    if (const auto ip = parse_ip(endpoint.host)) peers.back().endpoint = {*ip, endpoint.port};
  }
  if (peer.at[WGPEER_A_ALLOWEDIPS] != nullptr)
    mnl_attr_parse_nested(peer.at[WGPEER_A_ALLOWEDIPS], take_allowed_range, &peers.back().allowed);
  return MNL_CB_OK;
}

int take_wireguard_device(const nlmsghdr* header, void* out) {
  auto& state = *static_cast<port::WireGuardState*>(out);
  const Attributes device = generic_attributes(header);
  if (device.at[WGDEVICE_A_LISTEN_PORT] != nullptr) {
    state.port = attribute_as<uint16_t>(device, WGDEVICE_A_LISTEN_PORT);
    state.private_key = attribute_as<port::WireGuardKey>(device, WGDEVICE_A_PRIVATE_KEY);
  }
  if (device.at[WGDEVICE_A_PEERS] != nullptr)
    mnl_attr_parse_nested(device.at[WGDEVICE_A_PEERS], take_wireguard_peer, &state.peers);
  return MNL_CB_OK;
}

struct KernelDevice {
  static Result<KernelDevice> open(const std::string& name) {
    KernelDevice device{TRY(Netlink::open(NETLINK_GENERIC)), name};
    Message message(GENL_ID_CTRL, NLM_F_ACK);
    message.extra<genlmsghdr>() = {CTRL_CMD_GETFAMILY, 1, 0};
    mnl_attr_put_strz(message.get(), CTRL_ATTR_FAMILY_NAME, WG_GENL_NAME);
    TRY(device.netlink.dump(message, take_family_id, &device.family,
                            "find WireGuard's netlink family"));
    return device;
  }

  Message request(uint8_t command) const {
    Message message(family, command == WG_CMD_GET_DEVICE ? NLM_F_DUMP : 0);
    message.extra<genlmsghdr>() = {command, WG_GENL_VERSION, 0};
    mnl_attr_put_strz(message.get(), WGDEVICE_A_IFNAME, link.c_str());
    return message;
  }

  Result<> set_peer(const port::WireGuardPeer& peer,
                    uint32_t flags,
                    std::span<const Cidr> allowed) {
    Message message = request(WG_CMD_SET_DEVICE);
    nlmsghdr* const out = message.get();
    nlattr* const peers = mnl_attr_nest_start(out, WGDEVICE_A_PEERS);
    nlattr* const one = mnl_attr_nest_start(out, 0);
    mnl_attr_put(out, WGPEER_A_PUBLIC_KEY, peer.public_key.size(), peer.public_key.data());
    mnl_attr_put_u32(out, WGPEER_A_FLAGS, flags);
    mnl_attr_put_u16(out, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, peer.keepalive_seconds);
    if (const port::UdpAddress& at = peer.endpoint) {
      const sockaddr_storage address = TRY(socket_address({at.address.text(), at.port}));
      mnl_attr_put(out, WGPEER_A_ENDPOINT,
                   at.address.is_ip6() ? sizeof(sockaddr_in6) : sizeof(sockaddr_in), &address);
    }
    nlattr* const ranges = mnl_attr_nest_start(out, WGPEER_A_ALLOWEDIPS);
    for (const Cidr& range : allowed) {
      nlattr* const each = mnl_attr_nest_start(out, 0);
      mnl_attr_put_u16(out, WGALLOWEDIP_A_FAMILY, family_of(range).number);
      put_ip(message, WGALLOWEDIP_A_IPADDR, range.address);
      mnl_attr_put_u8(out, WGALLOWEDIP_A_CIDR_MASK, range.prefix);
      mnl_attr_nest_end(out, each);
    }
    for (nlattr* nest : {ranges, one, peers})
      mnl_attr_nest_end(out, nest);
    return netlink.talk(message, "change a WireGuard peer");
  }

  Netlink netlink;
  const std::string& link;
  uint16_t family = 0;
};

}  // namespace

Result<> add_kernel_device(const std::string& link) {
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.extra<ifinfomsg>();
  mnl_attr_put_strz(message.get(), IFLA_IFNAME, link.c_str());
  nlattr* info = mnl_attr_nest_start(message.get(), IFLA_LINKINFO);
  mnl_attr_put_str(message.get(), IFLA_INFO_KIND, kKernelKind);
  mnl_attr_nest_end(message.get(), info);
  return netlink.talk(message, "add a WireGuard link");
}

Result<port::WireGuardState> read_kernel_device(const std::string& link) {
  KernelDevice device = TRY(KernelDevice::open(link));
  Message message = device.request(WG_CMD_GET_DEVICE);
  port::WireGuardState state;
  TRY(device.netlink.dump(message, take_wireguard_device, &state, "list WireGuard peers"));
  return state;
}

Result<> change_kernel_device(const std::string& link, const port::WireGuardChange& change) {
  KernelDevice device = TRY(KernelDevice::open(link));
  for (const port::WireGuardKey& key : change.removed)
    TRY(device.set_peer({key}, WGPEER_F_REMOVE_ME, {}));
  Message message = device.request(WG_CMD_SET_DEVICE);
  if (const auto& key = change.private_key)
    mnl_attr_put(message.get(), WGDEVICE_A_PRIVATE_KEY, key->size(), key->data());
  if (change.port) mnl_attr_put_u16(message.get(), WGDEVICE_A_LISTEN_PORT, *change.port);
  TRY(device.netlink.talk(message, "set the key and the port"));
  for (const port::WireGuardPeer& peer : change.set) {
    const std::span<const Cidr> all = peer.allowed;
    for (size_t at = 0; at == 0 || at < all.size(); at += kRangesPerMessage)
      TRY(device.set_peer(peer, at == 0 ? uint32_t{WGPEER_F_REPLACE_ALLOWEDIPS} : 0,
                          all.subspan(at, std::min(all.size() - at, kRangesPerMessage))));
  }
  return {};
}

}  // namespace coracle::port_linux
