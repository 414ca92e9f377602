// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/encryption_filter.h"

#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>

#include "port/linux/nft/nft_dump.h"
#include "port/linux/nft/nft_expressions.h"

namespace coracle::port_linux {
namespace {

constexpr const char* kEncryptionTable = "coracle_wireguard";
constexpr uint32_t kRecentSeconds = 2;
constexpr uint32_t kRecentRangesMax = 8192;
constexpr NftSet kSentTo{"sent", {Part::kAddress}, {}, false, true, kRecentRangesMax};
constexpr NftSet kReceivedFrom{"received", {Part::kAddress}, {}, false, true, kRecentRangesMax};

// The first sees packets before connection tracking, and the last after all address translation.
constexpr NftChain kArriving{"prerouting", "filter", NF_INET_PRE_ROUTING, -300};
constexpr NftChain kTunnelSource{"source", "nat", NF_INET_POST_ROUTING, 110};
constexpr NftChain kDeparting{"postrouting", "filter", NF_INET_POST_ROUTING, 200};
constexpr NftChain kDecrypted{"decrypted", nullptr};

// The daemons trust the source of what arrives at the control address.
void add_control_rules(NftBatch& batch, const port::EncryptionRules& rules) {
  const auto rule = [&](const NftChain& chain) { return NftRuleText(batch, chain.name); };
  const Cidr control(rules.control_address, 32);
  batch.add_rule(
      rule(kArriving).if_destination_in(control).if_entering_by(rules.link).accept().get());
  batch.add_rule(rule(kArriving).if_destination_in(control).drop().get());
  batch.add_rule(rule(kDeparting).if_source_in(control).if_leaving_by(rules.link).accept().get());
  batch.add_rule(rule(kDeparting).if_source_in(control).drop().get());
}

void add_encryption_rules(NftBatch& batch,
                          const port::EncryptionRules& rules,
                          const std::vector<Cidr>& cluster,
                          const Cidr& own) {
  const auto rule = [&](const NftChain& chain) { return NftRuleText(batch, chain.name); };
  const auto add = [&](const NftRuleText& text) { batch.add_rule(text.get()); };
  const auto from_outside = [&](NftRuleText text) {
    for (const Cidr& range : cluster)
      text.source_address().not_in(range);
    return text;
  };
  const auto to_outside = [&](NftRuleText text) {
    for (const Cidr& range : cluster)
      text.if_destination_not_in(range);
    return text;
  };
  const uint8_t prefix = rules.prefixes[own.is_ip6()];

  // A peer reaches Pods, and not the networks behind this node.
  add(from_outside(rule(kDecrypted)).drop());
  add(to_outside(rule(kDecrypted)).drop());
  add(rule(kDecrypted)
          .source_address()
          .to_network(prefix)
          .note_in(kReceivedFrom.name, kRecentSeconds));
  // A connection that returns to this relay would be outside the window that it last had here.
  add(rule(kDecrypted).if_destination_not_in(own).do_not_track());

  add(rule(kArriving).if_entering_by(rules.link).go_to(kDecrypted.name));
  add(from_outside(rule(kArriving)).accept());
  add(rule(kArriving).if_entering_by(rules.pod_link).if_source_in(own).accept());

  // Peers accept no other source than a Pod range.
  for (const Cidr& range : cluster)
    add(from_outside(rule(kTunnelSource))
            .if_leaving_by(rules.link)
            .if_destination_in(range)
            .masquerade());

  add(to_outside(rule(kDeparting)).accept());
  add(rule(kDeparting).if_destination_in(own).accept());
  add(rule(kDeparting)
          .if_leaving_by(rules.link)
          .destination_address()
          .to_network(prefix)
          .note_in(kSentTo.name, kRecentSeconds));
  add(rule(kDeparting).if_leaving_by(rules.link).accept());

  for (const Cidr& range : rules.unencrypted) {
    if (range.is_ip6() != own.is_ip6()) continue;
    add(rule(kArriving).if_source_in(range).accept());
    add(rule(kDeparting).if_destination_in(range).accept());
  }
  add(rule(kArriving).if_entering().drop());
  add(rule(kDeparting).if_leaving().drop());
}

void list_recent(Netlink& netlink, const Family& family, const NftSet& set, std::vector<Ip>& out) {
  const auto lists =
      dump_objects(netlink, NFT_MSG_GETSETELEM, family.number, kEncryptionTable, set.name);
  if (!lists) return;  // Another program has removed the table, which apply() restores.
  for (const NftObject& list : *lists) {
    for (const std::string_view element :
         list.attributes().nested(NFTA_SET_ELEM_LIST_ELEMENTS).all(NFTA_LIST_ELEM)) {
      if (const auto ip =
              Ip::of(NftAttributes(element).nested(NFTA_SET_ELEM_KEY).bytes(NFTA_DATA_VALUE)))
        out.push_back(*ip);
    }
  }
}

}  // namespace

Result<> NftEncryptionFilter::apply(const port::EncryptionRules& rules) {
  TRY(session_.open());
  const bool is_same = std::exchange(applied_, std::nullopt) == rules;
  for (const bool is_ip6 : {false, true}) {
    const Family& family = is_ip6 ? kIpv6 : kIpv4;
    std::vector<Cidr> cluster;
    for (const Cidr& range : rules.cluster) {
      if (range.is_ip6() == is_ip6) cluster.push_back(range);
    }
    const std::optional<Cidr>& own = rules.own.of_family(is_ip6);
    if ((is_ip6 && !own) || (is_same && session_.is_intact(family, kEncryptionTable))) continue;
    NftBatch batch(family, 0, kEncryptionTable);
    batch.replace_table();
    for (const NftSet& set : {kSentTo, kReceivedFrom})
      batch.add_set(set);
    for (const NftChain& chain : {kArriving, kTunnelSource, kDeparting, kDecrypted})
      batch.add_chain(chain);
    if (!is_ip6) add_control_rules(batch, rules);
    if (!cluster.empty() && own) add_encryption_rules(batch, rules, cluster, *own);
    TRY(session_.commit_whole_table(batch));
  }
  applied_ = rules;
  return {};
}

Result<> NftEncryptionFilter::remove() {
  TRY(session_.open());
  applied_.reset();
  TRY(session_.delete_table(kIpv6, kEncryptionTable));
  return session_.delete_table(kIpv4, kEncryptionTable);
}

port::RecentTraffic NftEncryptionFilter::recent_traffic() {
  port::RecentTraffic traffic;
  if (!applied_) return traffic;
  for (const Cidr& range : ranges_of(applied_->own)) {
    list_recent(session_.netlink(), family_of(range), kSentTo, traffic.sent);
    list_recent(session_.netlink(), family_of(range), kReceivedFrom, traffic.received);
  }
  return traffic;
}

}  // namespace coracle::port_linux
