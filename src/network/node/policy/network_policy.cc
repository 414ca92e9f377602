// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/policy/network_policy.h"

#include <algorithm>

#include "api/pod/network_view.h"
#include "api/quarantine/quarantine.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "network/node/proxy/plan.h"

namespace coracle::proxy {
namespace {

// Addresses of a block as sixteen bytes, whatever their family.
struct Block {
  Ip::Bytes first;
  Ip::Bytes last;
};

Block block_of(const Cidr& cidr) {
  Block block{cidr.network().mapped(), cidr.network().mapped()};
  const unsigned host_bits = unsigned{cidr.address.bits()} - cidr.prefix;
  for (unsigned bit = 0; bit < host_bits; ++bit)
    block.last[15 - bit / 8] |= static_cast<uint8_t>(1u << bit % 8);
  return block;
}

Ip::Bytes step_address(Ip::Bytes bytes, int step) {
  for (size_t i = bytes.size(); i-- > 0;) {
    bytes[i] = static_cast<uint8_t>(bytes[i] + step);
    if (bytes[i] != (step > 0 ? 0 : 0xff)) break;
  }
  return bytes;
}

void add_block(json::Node block, std::vector<AddressRange>& ranges) {
  const std::optional<Cidr> cidr = parse_cidr(block["cidr"].string());
  if (!cidr) return;
  std::vector<Block> holes;
  for (const json::Node text : block["except"]) {
    const std::optional<Cidr> hole = parse_cidr(text.string());
    if (hole && cidr->contains(*hole)) holes.push_back(block_of(*hole));
  }
  sort(holes, [](const Block& a, const Block& b) { return a.first < b.first; });
  Block rest = block_of(*cidr);
  const auto add = [&](const Ip::Bytes& last) {
    // An IPv6 range may begin or end among the mapped IPv4 addresses, which no packet carries.
    if (Ip(rest.first).is_ip6() == cidr->is_ip6() && Ip(last).is_ip6() == cidr->is_ip6())
      ranges.push_back({Ip(rest.first), Ip(last)});
  };
  for (const Block& hole : holes) {
    if (hole.first > rest.first) add(step_address(hole.first, -1));
    if (hole.last >= rest.last) return;
    rest.first = std::max(rest.first, step_address(hole.last, 1));
  }
  add(rest.last);
}

// An absent selector means all, unlike LabelSelector::from_object().
api::LabelSelector selector_or_all(json::Node selector) {
  return selector ? api::LabelSelector::from_object(selector) : api::LabelSelector();
}

PeerSelector parse_selector(json::Node peer, std::string_view ns) {
  PeerSelector selector{std::string(peer["namespaceSelector"] ? "" : ns),
                        selector_or_all(peer["namespaceSelector"]),
                        selector_or_all(peer["podSelector"]),
                        {}};
  selector.key = join({selector.ns, "|", selector.namespaces.text(), "|", selector.pods.text()});
  for (const json::Node each : {peer["namespaceSelector"], peer["podSelector"]})
    selector.requirements += each["matchLabels"].size() + each["matchExpressions"].size();
  return selector;
}

PolicyPort parse_port(json::Node port) {
  PolicyPort parsed{transport_of(port["protocol"].string("TCP")),
                    std::string(port["port"].string())};
  if (!port["port"].is_integer()) return parsed;
  parsed.first = static_cast<uint16_t>(port["port"].integer());
  parsed.last =
      static_cast<uint16_t>(std::min<int64_t>(port["endPort"].integer(parsed.first), 65'535));
  return parsed;
}

std::vector<TrafficRule> parse_rules(json::Node rules,
                                     std::string_view peers,
                                     std::string_view ns) {
  std::vector<TrafficRule> all;
  for (const json::Node each : rules) {
    TrafficRule& rule = all.emplace_back();
    rule.has_any_peer = each[peers].size() == 0;
    for (const json::Node peer : each[peers]) {
      if (peer["ipBlock"])
        add_block(peer["ipBlock"], rule.ranges);
      else
        rule.selectors.push_back(parse_selector(peer, ns));
    }
    for (const json::Node port : each["ports"])
      rule.ports.push_back(parse_port(port));
  }
  return all;
}

size_t count_entries(json::Node rules, std::string_view peers) {
  size_t count = 0;
  for (const json::Node rule : rules) {
    count += 1 + rule["ports"].size();
    for (const json::Node peer : rule[peers])
      count += 1 + peer["ipBlock"]["except"].size();
  }
  return count;
}

}  // namespace

NetworkPolicy parse_policy(const api::Object& object) {
  const api::ObjectWork work(kPolicyComponent, object);
  json::Tree tree;
  const json::Node spec = object.parse(tree)["spec"];
  NetworkPolicy policy{parse_selector(spec, object.ns()), {}, {}};
  bool has_ingress = spec["policyTypes"].size() == 0;  // a policy without a spec has no defaults
  bool has_egress = false;
  for (const json::Node type : spec["policyTypes"]) {
    has_ingress = has_ingress || type.string() == "Ingress";
    has_egress = has_egress || type.string() == "Egress";
  }
  json::Node ingress = has_ingress ? spec["ingress"] : json::Node();
  json::Node egress = has_egress ? spec["egress"] : json::Node();
  policy.entries = count_entries(ingress, "from") + count_entries(egress, "to");
  if (policy.is_too_large() || work.is_quarantined()) ingress = egress = {};
  if (has_ingress) policy.ingress = parse_rules(ingress, "from", object.ns());
  if (has_egress) policy.egress = parse_rules(egress, "to", object.ns());
  return policy;
}

NetworkPolicy isolating_policy(std::string_view ns) {
  return {parse_selector({}, ns), std::vector<TrafficRule>(), std::vector<TrafficRule>()};
}

PolicyPod parse_policy_pod(const api::Object& pod) {
  PolicyPod parsed{std::string(pod.ns()), labels_text(pod)};
  json::Tree tree;
  const Result<json::Node> view = tree.parse(api::network_view(api::kPod, pod.text()));
  if (!view) return parsed;
  for (const json::Node each : (*view)["status"]["podIPs"]) {
    if (const auto address = parse_ip(each["ip"].string())) parsed.addresses.push_back(*address);
  }
  for (const json::Node port : (*view)["spec"]["containers"].first()["ports"]) {
    const auto number = static_cast<uint16_t>(port["containerPort"].integer());
    parsed.ports.push_back({transport_of(port["protocol"].string("TCP")),
                            std::string(port["name"].string()), number, number});
  }
  return parsed;
}

std::string labels_text(const api::Object& object) {
  const std::string_view labels = api::skim_value(object.text(), {"metadata", "labels"});
  return std::string(labels.empty() ? "{}" : labels);
}

}  // namespace coracle::proxy
