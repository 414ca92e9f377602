// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/table_frame.h"

#include <algorithm>

#include <linux/netfilter.h>

#include "base/bytes.h"
#include "port/linux/nft/nft_expressions.h"

namespace coracle::port_linux {
namespace {

constexpr NftSet kSets[] = {
    {kRefusedSet, {Part::kAddress, Part::kProtocol, Part::kPort}},
    {kAddressSet, {Part::kAddress}},
    {kHairpinSet, {Part::kAddress, Part::kAddress}},
    {kMasqueradeSet, {Part::kAddress, Part::kProtocol, Part::kPort}},
    {kOutsideSet, {Part::kAddress, Part::kProtocol, Part::kPort}},
    {kSlotMap,
     {Part::kAddress, Part::kProtocol, Part::kPort, Part::kSlot},
     {Part::kAddress, Part::kPort}},
    {kAffineMap, {Part::kAddress, Part::kProtocol, Part::kPort}, {}, true},
};
constexpr NftSet kClients{kClientMap,
                          {Part::kAddress, Part::kAddress, Part::kProtocol, Part::kPort},
                          {Part::kAddress, Part::kPort},
                          false,
                          true,
                          kClientsMax};

constexpr int32_t kDestinationNat = -100;
constexpr int32_t kFilter = 0;
constexpr int32_t kSourceNat = 100;
constexpr NftChain kChains[] = {
    {"refuse", nullptr},
    {"services", nullptr},
    {"node_ports", nullptr},
    {"prerouting", "nat", NF_INET_PRE_ROUTING, kDestinationNat},
    {"output", "nat", NF_INET_LOCAL_OUT, kDestinationNat},
    {"input", "nat", NF_INET_LOCAL_IN, kSourceNat},
    {"postrouting", "nat", NF_INET_POST_ROUTING, kSourceNat},
    {"refuse_input", "filter", NF_INET_LOCAL_IN, kFilter},
    {"refuse_forward", "filter", NF_INET_FORWARD, kFilter},
    {"refuse_output", "filter", NF_INET_LOCAL_OUT, kFilter},
};
constexpr NftChain kSourceChains[] = {
    {"sources_prerouting", "filter", NF_INET_PRE_ROUTING, kDestinationNat - 10},
    {"sources_output", "filter", NF_INET_LOCAL_OUT, kDestinationNat - 10},
};
constexpr int32_t kBeforeTracking = -300;
constexpr NftChain kLoopbackChains[] = {
    {"loopback_output", "filter", NF_INET_LOCAL_OUT, kBeforeTracking},
    {"loopback_input", "filter", NF_INET_LOCAL_IN, kSourceNat + 10},
};
constexpr size_t kUnusedCountsMax = 16;  // beyond, their rules are removed

constexpr std::string_view kAffinityPrefix = "affinity_";
constexpr std::string_view kNodeAffinityPrefix = "node_affinity_";
// What a rule compares: the address that the packet goes to, or that of node ports.
enum class Entrance : uint8_t { kAddress, kNode };

NftRuleText& load_port(NftRuleText& rule, Entrance entrance) {
  if (entrance == Entrance::kNode) rule.any_address();
  if (entrance == Entrance::kAddress) rule.destination_address();
  return rule.protocol().destination_port();
}

// The same, once the destination is translated.
NftRuleText& load_original_port(NftRuleText& rule, Entrance entrance) {
  if (entrance == Entrance::kNode) rule.any_address();
  if (entrance == Entrance::kAddress) rule.original_destination();
  return rule.protocol().original_port();
}

std::string affinity_chain(Entrance entrance, uint32_t seconds) {
  const bool node = entrance == Entrance::kNode;
  return join({node ? kNodeAffinityPrefix : kAffinityPrefix, std::to_string(seconds)});
}

std::string entrance_chain(Entrance entrance, bool inside) {
  return join({inside ? "inside_" : "", entrance == Entrance::kNode ? "node_ports" : "services"});
}

std::string spread_chain(Entrance entrance, bool inside) {
  return entrance_chain(entrance, inside) + "_spread";
}

void add_slot_rule(NftBatch& batch, Entrance entrance, bool inside, uint32_t count) {
  const std::string chain =
      count > 1 ? spread_chain(entrance, inside) : entrance_chain(entrance, inside);
  NftRuleText rule(batch, chain.c_str());
  load_port(rule, entrance).random(count, first_slot(count, inside));
  batch.add_rule(rule.dnat_by(kSlotMap).get());
}

// A client that is known goes where it went; another one gets a slot by chance.
void fill_entrance(NftBatch& batch, const Shape& shape, Entrance entrance, bool inside) {
  const std::string chain = entrance_chain(entrance, inside);
  const std::string spread = spread_chain(entrance, inside);
  batch.add_chain({chain.c_str(), nullptr});
  batch.add_chain({spread.c_str(), nullptr});
  if (!shape.timeouts.empty()) {
    NftRuleText known(batch, chain.c_str());
    batch.add_rule(load_port(known.source_address(), entrance).dnat_by(kClientMap).get());
  }
  batch.add_rule(NftRuleText(batch, chain.c_str()).jump(spread.c_str()).get());
  add_slot_rule(batch, entrance, inside, 1);
}

NftRuleText& if_node_port(NftRuleText& rule, const Family& family) {
  rule.if_destination_not_in(family.loopback).if_to_this_node();
  return load_port(rule, Entrance::kAddress).not_in_set(kOutsideSet);
}

NftRuleText& if_was_not_to_cluster_address(NftRuleText& rule, const port::Ruleset& ruleset) {
  for (const Cidr& added : ruleset.added_cidrs)
    rule.original_destination().not_in(added);
  return rule.original_destination().not_in(ruleset.service_cidr);
}

NftRuleText& if_was_node_port(NftRuleText& rule, const port::Ruleset& ruleset) {
  if_was_not_to_cluster_address(rule, ruleset);
  return load_original_port(rule, Entrance::kAddress).not_in_set(kOutsideSet);
}

// loadBalancerSourceRanges, before the destination is translated.
void add_source_rules(NftBatch& batch, const Shape& shape) {
  batch.add_chain({"sources", nullptr});
  for (const NftChain& chain : kSourceChains) {
    batch.add_chain(chain);
    batch.add_rule(NftRuleText(batch, chain.name).if_new().jump("sources").get());
  }
  const auto to_port = [&batch](const port::VirtualPort& at) {
    NftRuleText rule(batch, "sources");
    rule.if_protocol(static_cast<uint8_t>(at.transport));
    rule.destination_port().equals(std::string_view(Registers().put(at.port)).substr(0, 2));
    if (is_node_port(at)) if_node_port(rule, batch.family());
    if (!is_node_port(at)) rule.destination_address().equals(at.address.bytes());
    return rule;
  };
  for (const auto& [at, sources] : shape.sources) {
    for (const Cidr& source : sources)
      batch.add_rule(to_port(at).if_source_in(source).accept().get());
    batch.add_rule(to_port(at).drop().get());
  }
}

// The kernel routes no packet from 127.0.0.1 to another link, unless route_localnet is set there.
// That would also let the LAN reach the node's loopback services whenever this table is missing.
// So such a client has another source for as long as connection tracking and routing see it.
void add_loopback_rules(NftBatch& batch, const Ip& source) {
  const Ip localhost = Ip4{0x7f000001};
  for (const NftChain& chain : kLoopbackChains)
    batch.add_chain(chain);
  NftRuleText request(batch, "loopback_output");
  request.destination_address().equals(localhost.bytes());
  load_port(request, Entrance::kAddress).in_set(kMasqueradeSet);
  batch.add_rule(request.set_source(source).get());
  NftRuleText reply(batch, "loopback_input");
  reply.source_address().equals(localhost.bytes()).destination_address().equals(source.bytes());
  batch.add_rule(reply.if_dnat().set_destination(localhost).get());
}

std::vector<Cidr> pod_cidrs_of(const port::Ruleset& ruleset) {
  std::vector<Cidr> all = ruleset.added_pod_cidrs;
  all.push_back(ruleset.pod_cidr);
  return all;
}

// Links with a small MTU often lose the ICMP messages that path MTU discovery depends on.
void add_mss_rules(NftBatch& batch, const Cidr& pods) {
  NftRuleText from(batch, "refuse_forward");
  batch.add_rule(from.if_syn().if_source_in(pods).clamp_mss().get());
  NftRuleText to(batch, "refuse_forward");
  batch.add_rule(to.if_syn().if_destination_in(pods).clamp_mss().get());
}

// Clients are remembered behind the translation, where the packet itself says which backend it got:
// nft 1.0.6 cannot list a rule that takes what it remembers from another map.
void add_affinity_chain(NftBatch& batch, Entrance entrance, uint32_t seconds) {
  const std::string chain = affinity_chain(entrance, seconds);
  batch.add_chain({chain.c_str(), nullptr});
  NftRuleText rule(batch, chain.c_str());
  load_original_port(rule.source_address(), entrance).destination_address().destination_port();
  batch.add_rule(rule.remember(kClientMap, seconds).get());
}

void add_affinity(NftBatch& batch,
                  const port::Ruleset& ruleset,
                  const Shape& shape,
                  Entrance entrance) {
  for (const uint32_t seconds : shape.timeouts)
    add_affinity_chain(batch, entrance, seconds);
  for (const char* chain : {"input", "postrouting"}) {
    NftRuleText rule(batch, chain);
    rule.if_dnat();
    if (entrance == Entrance::kNode) if_was_node_port(rule, ruleset);
    batch.add_rule(load_original_port(rule, entrance).jump_by(kAffineMap).get());
  }
}

// What starts inside comes by the pods' link or from the node itself. Pods of other nodes do not
// count: answers to them would not come back this way.
void add_entrance(NftBatch& batch,
                  const port::Ruleset& ruleset,
                  const Shape& shape,
                  Entrance entrance,
                  bool inside) {
  const bool node = entrance == Entrance::kNode;
  const std::string to = entrance_chain(entrance, inside);
  fill_entrance(batch, shape, entrance, inside);
  for (const char* chain : {"prerouting", "output"}) {
    NftRuleText rule(batch, chain);
    if (inside && chain == std::string_view("prerouting")) rule.if_entering_by(ruleset.pod_link);
    if (node) if_node_port(rule, batch.family());
    batch.add_rule(rule.jump(to.c_str()).get());
  }
}

// An answer that is out of its connection's window is not translated back. Whoever gets it does not
// know the sender, and would reset the connection to a Service (kubernetes/kubernetes#74839). Pods
// may answer to clients outside past the node that these asked: there it is right as it is.
void add_lost_rules(NftBatch& batch, const port::Ruleset& ruleset, const Cidr& pods) {
  NftRuleText input(batch, "refuse_input");
  batch.add_rule(input.if_lost().if_tcp().if_source_in(pods).drop().get());
  for (const Cidr& to : pod_cidrs_of(ruleset)) {
    NftRuleText forward(batch, "refuse_forward");
    forward.if_lost().if_tcp().if_source_in(pods).if_destination_in(to);
    batch.add_rule(forward.drop().get());
  }
}

void add_refuse_rules(NftBatch& batch, const Shape& shape) {
  for (const char* chain : {"refuse_input", "refuse_forward", "refuse_output"}) {
    NftRuleText port(batch, chain);
    load_port(port.if_new(), Entrance::kAddress).in_set(kRefusedSet).go_to("refuse");
    batch.add_rule(port.get());
    NftRuleText address(batch, chain);
    address.if_new().destination_address().in_set(kAddressSet).go_to("refuse");
    batch.add_rule(address.get());
  }
  const Cidr& loopback = batch.family().loopback;
  if (!loopback.is_ip6()) {
    // A link that takes packets from loopback (Ruleset::pod_link) would take any to there, too.
    NftRuleText stranger(batch, "refuse_input");
    stranger.if_new().if_entering().if_destination_in(loopback).go_to("refuse");
    batch.add_rule(stranger.get());
  }
  if (shape.node_ports) {
    NftRuleText node(batch, "refuse_input");
    load_port(node.if_new(), Entrance::kNode).in_set(kRefusedSet);
    if_node_port(node.if_not_dnat(), batch.family()).go_to("refuse");
    batch.add_rule(node.get());
  }
  batch.add_rule(NftRuleText(batch, "refuse").if_tcp().reset().get());
  batch.add_rule(NftRuleText(batch, "refuse").refuse().get());
}

void add_postrouting_rules(NftBatch& batch, const port::Ruleset& ruleset, const Shape& shape) {
  if (!shape.timeouts.empty()) {
    add_affinity(batch, ruleset, shape, Entrance::kAddress);
    if (shape.node_ports) add_affinity(batch, ruleset, shape, Entrance::kNode);
  }
  // A pod that reaches itself through a Service would see a packet from its own address. The node
  // that does so does not mind, and must not seem to come from another of its addresses.
  NftRuleText hairpin(batch, "postrouting");
  hairpin.if_dnat().if_leaving().source_address().destination_address();
  batch.add_rule(hairpin.in_set(kHairpinSet).masquerade().get());
  if (!ruleset.pod_cidr.is_ip6()) {
    NftRuleText own(batch, "postrouting");  // nobody else can answer to an address of loopback
    own.if_dnat().if_leaving().if_source_in(batch.family().loopback).masquerade();
    batch.add_rule(own.get());
  }
  // Who comes from outside to a cluster address knows this node as the way there: a pod of another
  // node would answer past it.
  NftRuleText guest(batch, "postrouting");
  guest.if_dnat().if_leaving();
  const std::vector<Cidr> pod_cidrs = pod_cidrs_of(ruleset);
  for (const Cidr& pods : pod_cidrs)
    guest.source_address().not_in(pods);
  batch.add_rule(guest.original_destination().in_set(kAddressSet).masquerade().get());
  NftRuleText hidden(batch, "postrouting");
  load_original_port(hidden.if_dnat(), Entrance::kAddress);
  batch.add_rule(hidden.in_set(kMasqueradeSet).masquerade().get());
  if (shape.node_ports) {
    NftRuleText node(batch, "postrouting");
    if_was_node_port(node.if_dnat(), ruleset);
    load_original_port(node, Entrance::kNode);
    batch.add_rule(node.in_set(kMasqueradeSet).masquerade().get());
  }
  if (shape.inside) {
    // The node chose its address for the way to the service, not for that to a backend elsewhere.
    NftRuleText own(batch, "postrouting");
    if_was_not_to_cluster_address(own.if_dnat().if_leaving(), ruleset);
    batch.add_rule(own.if_from_this_node().masquerade().get());
  }
  for (const Cidr& from : pod_cidrs) {
    NftRuleText leaving(batch, "postrouting");
    leaving.if_source_in(from);
    for (const Cidr& pods : pod_cidrs)
      leaving.if_destination_not_in(pods);
    for (const Cidr& added : ruleset.added_cidrs)
      leaving.if_destination_not_in(added);
    batch.add_rule(leaving.if_destination_not_in(ruleset.service_cidr).masquerade().get());
  }
}

}  // namespace

bool Shape::covers(const Shape& needed) const {
  return counts.size() <= needed.counts.size() + kUnusedCountsMax && sources == needed.sources &&
         has_chains_for(needed);
}

bool Shape::has_chains_for(const Shape& needed) const {
  return (node_ports || !needed.node_ports) && (inside || !needed.inside) &&
         std::includes(timeouts.begin(), timeouts.end(), needed.timeouts.begin(),
                       needed.timeouts.end());
}

Shape shape_of(std::span<const port::VirtualService> services) {
  Shape shape;
  for (const port::VirtualService& service : services) {
    shape.node_ports |= is_node_port(service.at) || !service.inside.empty() ||
                        (is_loopback(service.at.address) && service.masquerade);
    shape.inside |= !service.inside.empty();
    if (service.sources) shape.sources[service.at] = *service.sources;
    if (service.for_inside().empty()) continue;
    if (service.affinity_seconds > 0) shape.timeouts.insert(service.affinity_seconds);
    for (const Backends backends : {Backends(service.backends), Backends(service.inside)}) {
      if (backends.size() > 1) shape.counts.insert(used_count(backends));
    }
  }
  return shape;
}

bool is_node_port(const port::VirtualPort& at) {
  return at.address.is_any();
}

std::string affinity_chain(const port::VirtualPort& at, uint32_t seconds) {
  return affinity_chain(is_node_port(at) ? Entrance::kNode : Entrance::kAddress, seconds);
}

// Sets and chains that another release or program has added are deleted.
void empty_frame(NftBatch& batch, const Shape& shape, const TableContent& content) {
  batch.delete_rules();
  for (const std::string& set : content.sets) {
    const auto is_it = [&set](const NftSet& ours) { return set == ours.name; };
    if (std::ranges::any_of(kSets, is_it))
      batch.empty_set(set.c_str());
    else if (set != kClientMap)
      batch.delete_set(set.c_str());
  }
  for (const std::string& chain : content.chains) {
    const auto is_it = [&chain](const NftChain& ours) { return chain == ours.name; };
    const bool stays = std::ranges::any_of(kChains, is_it) ||
                       (!shape.sources.empty() && std::ranges::any_of(kSourceChains, is_it)) ||
                       (shape.node_ports && std::ranges::any_of(kLoopbackChains, is_it)) ||
                       chain == spread_chain(Entrance::kAddress, false);
    if (!stays) batch.delete_chain(chain.c_str());
  }
}

void add_count(NftBatch& batch, const Shape& shape, uint32_t count) {
  for (const Entrance entrance : {Entrance::kAddress, Entrance::kNode}) {
    if (entrance == Entrance::kNode && !shape.node_ports) continue;
    if (shape.inside) add_slot_rule(batch, entrance, true, count);
    add_slot_rule(batch, entrance, false, count);
  }
}

void add_frame(NftBatch& batch, const port::Ruleset& ruleset, const Shape& shape) {
  for (const NftSet& set : kSets)
    batch.add_set(set);
  if (!shape.timeouts.empty()) batch.add_set(kClients);
  for (const NftChain& chain : kChains)
    batch.add_chain(chain);
  for (const Entrance entrance : {Entrance::kAddress, Entrance::kNode}) {
    if (entrance == Entrance::kNode && !shape.node_ports) continue;
    if (shape.inside) add_entrance(batch, ruleset, shape, entrance, true);
    add_entrance(batch, ruleset, shape, entrance, false);
  }
  for (const uint32_t count : shape.counts)
    add_count(batch, shape, count);
  if (!shape.sources.empty()) add_source_rules(batch, shape);
  if (shape.node_ports && ruleset.loopback_source)
    add_loopback_rules(batch, *ruleset.loopback_source);
  for (const Cidr& pods : pod_cidrs_of(ruleset)) {
    add_lost_rules(batch, ruleset, pods);
    add_mss_rules(batch, pods);
  }
  add_refuse_rules(batch, shape);
  add_postrouting_rules(batch, ruleset, shape);
}

}  // namespace coracle::port_linux
