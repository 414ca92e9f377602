// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/replication_filter.h"

#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>

#include "port/linux/nft/nft_expressions.h"
#include "port/linux/nft/slots.h"

namespace coracle::port_linux {
namespace {

constexpr const char* kReplicationTable = "coracle_replication";
constexpr NftChain kReplicationInput{"input", "filter", NF_INET_LOCAL_IN, -3};
constexpr NftChain kReplicationForward{"forward", "filter", NF_INET_FORWARD, -3};

NftRuleText replication_rule(const NftBatch& batch,
                             const NftChain& chain,
                             const Ip& to,
                             uint16_t port) {
  NftRuleText rule(batch, chain.name);
  rule.if_tcp().destination_port().equals(std::string_view(Registers().put(port)).substr(0, 2));
  rule.destination_address().equals(to.bytes());
  return rule;
}

}  // namespace

// What this node forwards is masqueraded, and the peer would take it for the node's own.
Result<> NftReplicationFilter::apply(const std::vector<port::ReplicationLink>& links,
                                     const std::string& pod_link) {
  TRY(session_.open());
  const Family& family = links.empty() ? kIpv4 : family_of(links.front().own);
  if (applied_ == links && (links.empty() || session_.is_intact(family, kReplicationTable)))
    return {};
  applied_.reset();
  NftBatch batch(family, 0, kReplicationTable);
  batch.replace_table();
  batch.add_chain(kReplicationInput);
  batch.add_chain(kReplicationForward);
  for (const port::ReplicationLink& link : links) {
    const auto input = [&] {
      return replication_rule(batch, kReplicationInput, link.own, link.port);
    };
    batch.add_rule(input().source_address().differs(link.peer.bytes()).drop().get());
    batch.add_rule(input().if_entering_by(pod_link).drop().get());
    batch.add_rule(replication_rule(batch, kReplicationForward, link.peer, link.port).drop().get());
  }
  if (links.empty()) TRY(session_.delete_table(kIpv6, kReplicationTable));
  TRY(links.empty() ? session_.delete_table(kIpv4, kReplicationTable)
                    : session_.commit_whole_table(batch));
  applied_ = links;
  return {};
}

}  // namespace coracle::port_linux
