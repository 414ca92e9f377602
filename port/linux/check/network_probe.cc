// SPDX-License-Identifier: GPL-2.0-or-later
#include <cerrno>

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <sched.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/check/kernel_probe.h"
#include "port/linux/netlink/links.h"
#include "port/linux/netlink/route.h"
#include "port/linux/netlink/tunnel.h"
#include "port/linux/nft/conntrack.h"
#include "port/linux/nft/packet_filter.h"
#include "port/linux/nft/policy_filter.h"
#include "port/linux/wireguard/kernel_device.h"

namespace coracle::port_linux {
namespace {

constexpr const char* kBridge = "probe0";
constexpr Ip4 kGateway{0xc0000201};  // 192.0.2.1, for documentation
constexpr Cidr kNetwork4{kGateway, 24};
constexpr Cidr kNetwork6{Ip(Ip::Bytes{0x20, 0x01, 0x0d, 0xb8}), 64};  // for documentation, too
constexpr int32_t kSourceNat = 100;

// The rest of this process sees an empty network.
Result<> own_network() {
  if (::unshare(CLONE_NEWNET) != 0) return os_error(errno, "unshare net");
  return {};
}

Outcome told(const Result<>& result) {
  if (result) return works();
  return {false, result.error().message, {}};
}

Result<> make_bridge(Netlink& netlink) {
  TRY(add_bridge(netlink, kBridge, kGateway));
  const int bridge = TRY(link_index(netlink, kBridge));
  TRY(add_address(netlink, bridge, kNetwork4));
  return set_link_up(netlink, bridge);
}

Result<> try_bridge() {
  TRY(own_network());
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
  return make_bridge(netlink);
}

// A port of a bridge, if there is one: the pair as pods have it.
Result<> try_veth() {
  TRY(own_network());
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
  TRY(add_veth(netlink, "probe1", "/proc/self/ns/net"));
  const int end = TRY(link_index(netlink, "probe1"));
  if (make_bridge(netlink)) {
    const int bridge = TRY(link_index(netlink, kBridge));
    TRY(set_master(netlink, end, bridge));
    TRY(set_hairpin(netlink, end));
  }
  return set_link_up(netlink, end);
}

Result<> try_vxlan() {
  TRY(own_network());
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE));
  constexpr uint16_t kAnyPort = 8472;
  return add_vxlan(netlink,
                   {"probe1", kBridge, kAnyPort, 0, {kGateway, {Cidr4{kGateway, 24}, {}}}});
}

Result<> try_wireguard() {
  TRY(own_network());
  return add_kernel_device("probe1");
}

Result<> try_packet_socket() {
  TRY(own_network());
  if (!Fd(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)).valid())
    return os_error(errno, "packet socket");
  return {};
}

Result<> try_chain(const char* type) {
  TRY(own_network());
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  NftBatch batch(kIpv4);
  batch.add_table();
  batch.add_chain({"probe", type, NF_INET_POST_ROUTING, kSourceNat});
  return batch.commit(netlink);
}

// One batch for the chain and one for the rule, so that an error is that of the expression.
Result<Netlink> open_chain(const Family& family) {
  TRY(own_network());
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  NftBatch frame(family);
  frame.add_table();
  frame.add_chain({"probe", nullptr});
  TRY(frame.commit(netlink));
  return netlink;
}

// ENOENT says that the kernel does not know the name (nf_tables_api.c, nft_expr_type_get). Known
// ones are taken, or refused with another error because they are empty.
Result<> try_expression(const Family& family, const char* name) {
  Netlink netlink = TRY(open_chain(family));
  NftBatch batch(family);
  batch.add_bare_rule("probe", name);
  const Result<> tried = batch.commit(netlink);
  if (tried || tried.error().code != Code::kNotFound) return {};
  return fail(Code::kNotFound, join({"nf_tables does not know the expression ", name}));
}

Result<> try_packet_filter(const Cidr& network) {
  TRY(own_network());
  const auto half = static_cast<uint8_t>(network.prefix + 1);
  port::Ruleset rules;
  rules.service_cidr = network.part(half, 0);
  rules.pod_cidr = network.part(half, 1);
  const Ip address = rules.service_cidr.nth(1);
  const port::Backend backend{rules.pod_cidr.nth(2), 8080};
  rules.services.push_back({{address, port::Transport::kTcp, 80}, {backend}});
  rules.services.push_back({{address, port::Transport::kTcp, 81}, {}});
  NftPacketFilter filter;
  TRY(filter.apply(rules));
  rules.services.pop_back();
  return filter.apply(rules);
}

// What only clusters with two families need, all of it.
Result<> try_ip6() {
  TRY(own_network());
  const Cidr gateway(kNetwork6.nth(1), kNetwork6.prefix);
  TRY(RouteLinks().ensure_bridge(kBridge, {kNetwork4, gateway}));
  TRY(try_expression(kIpv6, "fib"));
  return try_packet_filter(kNetwork6);
}

Result<> try_source_filter() {
  TRY(own_network());
  NftSession session;
  return NftPolicyFilter(session).apply(port::PodSources{{"probe"}, kGateway, {}});
}

Result<> try_conntrack_netlink() {
  TRY(own_network());
  port::Ruleset rules;
  rules.service_cidr = rules.pod_cidr = kNetwork4;
  TRY(flush_stale_flows(rules));
  return {};
}

}  // namespace

Outcome probe_bridge(const std::string&, const char*) {
  return told(try_bridge());
}

Outcome probe_veth(const std::string&, const char*) {
  return told(try_veth());
}

Outcome probe_wireguard(const std::string&, const char*) {
  return told(try_wireguard());
}

Outcome probe_vxlan(const std::string&, const char*) {
  return told(try_vxlan());
}

Outcome probe_tun(const std::string&, const char*) {
  const Fd device(::open("/dev/net/tun", O_RDWR | O_CLOEXEC));
  return device.valid() ? works() : refused("open /dev/net/tun", errno);
}

Outcome probe_source_filter(const std::string&, const char*) {
  return told(try_source_filter());
}

Outcome probe_packet_socket(const std::string&, const char*) {
  return told(try_packet_socket());
}

Outcome probe_nft_chain(const std::string&, const char* type) {
  return told(try_chain(type).with(join({"chain of type ", type})));
}

Outcome probe_nft_expression(const std::string&, const char* name) {
  return told(try_expression(kIpv4, name));
}

Outcome probe_packet_filter(const std::string&, const char*) {
  return told(try_packet_filter(kNetwork4));
}

Outcome probe_ip6(const std::string&, const char*) {
  return told(try_ip6());
}

Outcome probe_conntrack_netlink(const std::string&, const char*) {
  return told(try_conntrack_netlink());
}

}  // namespace coracle::port_linux
