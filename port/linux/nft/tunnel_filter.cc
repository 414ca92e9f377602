// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/tunnel_filter.h"

#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>

#include "port/linux/nft/nft_expressions.h"
#include "port/linux/nft/slots.h"

namespace coracle::port_linux {
namespace {

constexpr const char* kTunnelTable = "coracle_tunnel";
constexpr NftSet kTunnelPeers{"peers", {Part::kAddress}};
constexpr NftChain kTunnelInput{"input", "filter", NF_INET_LOCAL_IN, -3};
constexpr NftChain kTunnelForward{"forward", "filter", NF_INET_FORWARD, -3};

NftRuleText tunnel_rule(const NftBatch& batch, const NftChain& chain, uint16_t port) {
  constexpr uint32_t kVniOffset = 12;  // from the start of the UDP header
  constexpr char kVni[] = {0, static_cast<char>(kTunnelVni >> 8), static_cast<char>(kTunnelVni)};
  NftRuleText rule(batch, chain.name);
  rule.if_protocol(IPPROTO_UDP).destination_port();
  rule.equals(std::string_view(Registers().put(port)).substr(0, 2));
  rule.payload(NFT_PAYLOAD_TRANSPORT_HEADER, kVniOffset, sizeof kVni).equals({kVni, sizeof kVni});
  return rule;
}

// What this node forwards for a Pod or a Service is masqueraded, and a peer would take it for ours.
void add_tunnel_rules(NftBatch& batch, const port::TunnelPlan& plan) {
  const auto input = [&] { return tunnel_rule(batch, kTunnelInput, plan.port); };
  const auto forward = [&] { return tunnel_rule(batch, kTunnelForward, plan.port); };
  batch.add_rule(input().source_address().not_in_set(kTunnelPeers.name).drop().get());
  batch.add_rule(input().if_entering_by(plan.pod_link).drop().get());
  batch.add_rule(forward().if_entering_by(plan.pod_link).drop().get());
  batch.add_rule(forward().if_entering_by(plan.link).drop().get());
  batch.add_rule(forward().if_dnat().drop().get());
}

// A link with IPv6 cannot have an MTU below 1280 even if its path has less room, and the kernel
// does not fragment VXLAN over IPv6. TCP then gets segments that fit every path.
void add_narrow_path_rules(NftBatch& batch, const port::TunnelPlan& plan) {
  constexpr uint32_t kSmallestMtu = 1280;
  constexpr uint32_t kIpAndTcpHeaders = 60;
  constexpr NftChain kIn{"prerouting", "filter", NF_INET_PRE_ROUTING, -3};
  constexpr NftChain kOut{"postrouting", "filter", NF_INET_POST_ROUTING, -3};
  if (!plan.self.address.is_ip6() || plan.mtu > kSmallestMtu) return;
  const auto mss = static_cast<uint16_t>(kSmallestMtu - port::tunnel_overhead(plan.self.address) -
                                         kIpAndTcpHeaders);
  batch.add_chain(kIn);
  batch.add_chain(kOut);
  batch.add_rule(
      NftRuleText(batch, kIn.name).if_entering_by(plan.link).if_syn().limit_mss(mss).get());
  batch.add_rule(
      NftRuleText(batch, kOut.name).if_leaving_by(plan.link).if_syn().limit_mss(mss).get());
}

}  // namespace

Result<> TunnelFilter::apply(const port::TunnelPlan& plan) {
  TRY(session_.open());
  const Family& family = family_of(plan.self.address);
  if (applied_ && applied_->peers == plan.peers && applied_->port == plan.port &&
      applied_->mtu == plan.mtu && session_.is_intact(family, kTunnelTable))
    return {};
  applied_.reset();
  NftBatch batch(family, 0, kTunnelTable);
  batch.replace_table();
  batch.add_set(kTunnelPeers);
  batch.add_chain(kTunnelInput);
  batch.add_chain(kTunnelForward);
  add_tunnel_rules(batch, plan);
  add_narrow_path_rules(batch, plan);
  for (const port::TunnelPeer& peer : plan.peers)
    batch.put_element(kTunnelPeers.name, peer.address.bytes(), {});
  TRY(session_.commit_whole_table(batch));
  applied_ = plan;
  return {};
}

Result<> TunnelFilter::remove() {
  TRY(session_.open());
  applied_.reset();
  TRY(session_.delete_table(kIpv6, kTunnelTable));
  return session_.delete_table(kIpv4, kTunnelTable);
}

}  // namespace coracle::port_linux
