// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/policy_filter.h"

#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <algorithm>

#include <linux/netfilter.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "port/linux/netlink/route.h"
#include "port/linux/nft/nft_expressions.h"
#include "port/linux/nft/slots.h"

namespace coracle::port_linux {
namespace {

// An accept ends only its own chain, so a packet that may leave its source is still checked for its
// destination.
constexpr NftChain kPolicyHooks[] = {
    {"egress_forward", "filter", NF_INET_FORWARD, -2},
    {"egress_input", "filter", NF_INET_LOCAL_IN, -2},
    {"ingress_forward", "filter", NF_INET_FORWARD, -1},
};
// NF_BR_PRE_ROUTING, before the bridge learns the source and before br_netfilter.
constexpr NftChain kSourceHook{"pod_sources", "filter", 0, -300};

constexpr std::string_view kSolicitation = "\x87";  // ICMPv6 types 135 and 136
constexpr std::string_view kAdvertisement = "\x88";

NftRuleText& if_icmp6(NftRuleText& rule, std::string_view first, std::string_view last) {
  return rule.if_protocol(IPPROTO_ICMPV6)
      .payload(NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1)
      .between(first, last);
}

void add_policy_hook_rules(NftBatch& batch, const PolicyContent&) {
  for (const NftChain& hook : kPolicyHooks) {
    batch.add_rule(NftRuleText(batch, hook.name).if_established().accept().get());
    NftRuleText self(batch, hook.name);
    batch.add_rule(self.source_address().destination_address().in_set("self").accept().get());
  }
  if (batch.family().number == kIpv6.number) {
    NftRuleText neighbours(batch, "egress_input");
    batch.add_rule(if_icmp6(neighbours, kSolicitation, kAdvertisement).accept().get());
  }
  for (const char* chain : {"egress_forward", "egress_input"})
    batch.add_rule(NftRuleText(batch, chain).source_address().jump_by("egress").get());
  batch.add_rule(
      NftRuleText(batch, "ingress_forward").destination_address().jump_by("ingress").get());
}

// Frames between two ports would bypass the IP hooks, so only ARP and neighbour discovery may go to
// anybody but the gateway. Hardware addresses are checked if they have our prefix: Pods of an
// earlier release have random ones.
void add_frame_source_rules(NftBatch& batch, const PolicyContent& content) {
  constexpr uint32_t kLink = NFT_PAYLOAD_LL_HEADER;
  constexpr uint32_t kNetwork = NFT_PAYLOAD_NETWORK_HEADER;
  constexpr uint32_t kArpSenderOffset = 14;
  constexpr uint32_t kTargetOffset = 8;  // in a neighbour advertisement
  constexpr std::string_view kTypeIp4("\x08\x00", 2);
  constexpr std::string_view kTypeArp = "\x08\x06";
  constexpr std::string_view kTypeIp6 = "\x86\xdd";
  const std::string gateway = mac_for(content.gateway);
  const auto rule = [&batch](std::string_view type) {
    NftRuleText text(batch, kSourceHook.name);
    if (!type.empty()) text.payload(kLink, 12, 2).equals(type);
    return text;
  };
  const auto add = [&batch](const NftRuleText& text) { batch.add_rule(text.get()); };
  const auto from_own6 = [](NftRuleText& text) -> NftRuleText& {
    return text.input_link().payload(kNetwork, kIpv6.source_offset, 16).in_set("sources6");
  };
  // Nearly all frames pass here, with one lookup.
  for (const bool six : {false, true}) {
    const Family& family = six ? kIpv6 : kIpv4;
    NftRuleText usual = rule(six ? kTypeIp6 : kTypeIp4);
    usual.payload(kLink, 0, 6).equals(gateway).input_link().payload(kLink, 6, 6);
    usual.payload(kNetwork, family.source_offset, family.address_bytes);
    add(usual.in_set(six ? "senders6" : "senders").accept());
  }
  NftRuleText not_of_pod = rule({});
  for (const std::string& prefix : content.link_prefixes)
    not_of_pod.input_link().differs(prefix);
  add(not_of_pod.accept());
  add(rule({})
          .payload(kLink, 6, 2)
          .equals(kMacPrefix)
          .input_link()
          .payload(kLink, 6, 6)
          .not_in_set("macs")
          .drop());
  add(rule(kTypeIp4)
          .payload(kLink, 0, 6)
          .equals(gateway)
          .input_link()
          .payload(kNetwork, kIpv4.source_offset, 4)
          .in_set("sources")
          .accept());
  add(rule(kTypeArp)
          .input_link()
          .payload(kNetwork, kArpSenderOffset, 4)
          .in_set("sources")
          .accept());
  NftRuleText advertisement = rule(kTypeIp6);
  if_icmp6(advertisement, kAdvertisement, kAdvertisement).input_link();
  add(advertisement.payload(NFT_PAYLOAD_TRANSPORT_HEADER, kTargetOffset, 16)
          .not_in_set("sources6")
          .drop());
  add(from_own6(rule(kTypeIp6).payload(kLink, 0, 6).equals(gateway)).accept());
  NftRuleText solicitation = rule(kTypeIp6);
  add(from_own6(if_icmp6(solicitation, kSolicitation, kSolicitation)).accept());
  NftRuleText link_local = rule(kTypeIp6);
  if_icmp6(link_local, kSolicitation, kAdvertisement);
  add(link_local.payload(kNetwork, kIpv6.source_offset, 2).equals("\xfe\x80").accept());
  add(rule({}).drop());
}

constexpr std::string_view kChainPrefix = "rules_";
constexpr std::string_view kAddressSetPrefix = "pods_";
constexpr std::string_view kPortSetPrefix = "ports_";

// Copies the entries of two maps that the other lacks or has with another value.
template <class Map>
void copy_differences(const Map& before, const Map& after, Map& from, Map& to) {
  auto a = before.begin();
  auto b = after.begin();
  while (a != before.end() || b != after.end()) {
    const int order = a == before.end() ? 1 : b == after.end() ? -1 : a->first.compare(b->first);
    const bool differs = order != 0 || a->second != b->second;
    if (differs && order <= 0) from.insert(from.end(), *a);
    if (differs && order >= 0) to.insert(to.end(), *b);
    if (order <= 0) ++a;
    if (order >= 0) ++b;
  }
}

// A set may hold all Pods of the cluster, of which few have changed.
template <class Element>
void drop_common_elements(std::map<std::string, std::vector<Element>>& from,
                          std::map<std::string, std::vector<Element>>& to) {
  for (auto& [name, before] : from) {
    const auto found = to.find(name);
    if (found == to.end()) continue;
    std::vector<Element> removed;
    std::vector<Element> added;
    std::ranges::set_difference(before, found->second, std::back_inserter(removed));
    std::ranges::set_difference(found->second, before, std::back_inserter(added));
    before = std::move(removed);
    found->second = std::move(added);
  }
}

template <class Element>
void sort_elements(std::map<std::string, std::vector<Element>>& sets) {
  for (auto& [name, elements] : sets) {
    sort(elements);
    elements.erase(std::unique(elements.begin(), elements.end()), elements.end());
  }
}

}  // namespace

Result<> NftPolicyFilter::apply(port::PolicyRuleset ruleset, bool is_ip6) {
  Applied& applied = families_[is_ip6];
  sort_elements(ruleset.address_sets);
  sort_elements(ruleset.port_sets);
  const bool is_empty = ruleset.ingress.empty() && ruleset.egress.empty();
  if (is_empty || applied.names.empty() || !change(ruleset, applied)) {
    applied.ruleset = {};
    applied.names.clear();
    TRY(is_empty ? applied.table.remove() : applied.table.replace(translate(ruleset, applied)));
  }
  applied.ruleset = std::move(ruleset);
  return {};
}

// Only what differs is translated, which is little of a large ruleset.
bool NftPolicyFilter::change(const port::PolicyRuleset& ruleset, Applied& applied) {
  const port::PolicyRuleset& before = applied.ruleset;
  port::PolicyRuleset from{before.ingress, before.egress, {}, {}, {}};
  port::PolicyRuleset to{ruleset.ingress, ruleset.egress, {}, {}, {}};
  copy_differences(before.chains, ruleset.chains, from.chains, to.chains);
  copy_differences(before.address_sets, ruleset.address_sets, from.address_sets, to.address_sets);
  copy_differences(before.port_sets, ruleset.port_sets, from.port_sets, to.port_sets);
  drop_common_elements(from.address_sets, to.address_sets);
  drop_common_elements(from.port_sets, to.port_sets);
  if (!applied.table.change(translate(from, applied), translate(to, applied))) return false;
  const auto forget = [&applied](std::string_view kind, const auto& old_ones, const auto& now) {
    for (const auto& each : old_ones) {
      if (!now.contains(each.first)) applied.names.erase(join({kind, each.first}));
    }
  };
  forget(kChainPrefix, from.chains, to.chains);
  forget(kAddressSetPrefix, from.address_sets, to.address_sets);
  forget(kPortSetPrefix, from.port_sets, to.port_sets);
  return true;
}

PolicyContent NftPolicyFilter::translate(const port::PolicyRuleset& ruleset, Applied& applied) {
  const auto name_of = [&](std::string_view kind, const std::string& name) {
    std::string& known = applied.names[join({kind, name})];
    if (known.empty()) known = join({kind, std::to_string(++last_name_)});
    return known;
  };
  PolicyContent content;
  content.hooks.assign(std::begin(kPolicyHooks), std::end(kPolicyHooks));
  content.add_fixed_rules = add_policy_hook_rules;
  PolicyContent::Set& self = content.sets["self"] = {{nullptr, {Part::kAddress, Part::kAddress}}};
  for (const auto& [name, pods] :
       {std::pair{"ingress", &ruleset.ingress}, {"egress", &ruleset.egress}}) {
    PolicyContent::Set& map = content.sets[name] = {{nullptr, {Part::kAddress}, {}, true}};
    for (const auto& [address, chain] : *pods) {
      map.elements.emplace(address.bytes(), name_of(kChainPrefix, chain));
      self.elements.emplace(join({address.bytes(), address.bytes()}), "");
    }
  }
  for (const auto& [name, addresses] : ruleset.address_sets) {
    PolicyContent::Set& set =
        content.sets[name_of(kAddressSetPrefix, name)] = {{nullptr, {Part::kAddress}}};
    for (const Ip& address : addresses)
      set.elements.emplace(address.bytes(), "");
  }
  for (const auto& [name, ports] : ruleset.port_sets) {
    PolicyContent::Set& set = content.sets[name_of(kPortSetPrefix, name)];
    set.type = {nullptr, {Part::kAddress, Part::kProtocol, Part::kPort}};
    for (const port::VirtualPort& port : ports)
      set.elements.emplace(std::string_view(Registers().put(port)), "");
  }
  for (const auto& [name, rules] : ruleset.chains) {
    for (port::PolicyRule& rule : content.chains[name_of(kChainPrefix, name)] = rules) {
      const bool of_ports = rule.match == port::PolicyRule::Match::kPortSet;
      if (!rule.set.empty())
        rule.set = name_of(of_ports ? kPortSetPrefix : kAddressSetPrefix, rule.set);
      if (!rule.chain.empty()) rule.chain = name_of(kChainPrefix, rule.chain);
    }
  }
  return content;
}

Result<> NftPolicyFilter::apply(const port::PodSources& sources) {
  PolicyContent content;
  content.hooks = {kSourceHook};
  content.add_fixed_rules = add_frame_source_rules;
  content.link_prefixes = sources.link_prefixes;
  content.gateway = sources.gateway;
  content.sets["macs"] = {{nullptr, {Part::kLinkName, Part::kMac}}};
  content.sets["sources"] = {{nullptr, {Part::kLinkName, Part::kAddress}}};
  content.sets["sources6"] = {{nullptr, {Part::kLinkName, Part::kAddress6}}};
  content.sets["senders"] = {{nullptr, {Part::kLinkName, Part::kMac, Part::kAddress}}};
  content.sets["senders6"] = {{nullptr, {Part::kLinkName, Part::kMac, Part::kAddress6}}};
  for (const auto& [link, addresses] : sources.addresses) {
    std::string name = link;
    name.resize(16);  // IFNAMSIZ
    const auto add = [&](const char* set, std::string_view value) {
      content.sets[set].elements.emplace(std::string_view(Registers().put(name).put(value)), "");
    };
    for (const Ip& address : addresses) {
      add(address.is_ip6() ? "sources6" : "sources", address.bytes());
      if (address == addresses.front()) add("macs", mac_for(address));
      const Registers sender = Registers().put(name).put(mac_for(addresses.front()));
      content.sets[address.is_ip6() ? "senders6" : "senders"].elements.emplace(
          join({sender, address.bytes()}), "");
    }
  }
  const bool has_same_rules = content.link_prefixes == bridge_content_.link_prefixes &&
                              content.gateway == bridge_content_.gateway;
  if (!has_same_rules || !bridge_.change(bridge_content_, content)) TRY(bridge_.replace(content));
  bridge_content_ = std::move(content);
  return {};
}

bool NftPolicyFilter::is_intact() {
  return families_[0].table.is_intact() && families_[1].table.is_intact() && bridge_.is_intact();
}

Result<> NftPolicyFilter::remove() {
  for (const bool is_ip6 : {false, true})
    TRY(apply({}, is_ip6));
  bridge_content_ = {};
  return bridge_.remove();
}

}  // namespace coracle::port_linux
