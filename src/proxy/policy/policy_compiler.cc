// SPDX-License-Identifier: GPL-2.0-or-later
#include "proxy/policy/policy_compiler.h"

#include <algorithm>
#include <unordered_map>

#include "base/bytes.h"

namespace coracle::proxy {
namespace {

using port::PolicyRule;
using port::Transport;
using Match = PolicyRule::Match;
using Action = PolicyRule::Action;

enum class Direction : uint8_t { kIngress, kEgress };

class PolicyCompiler {
 public:
  PolicyCompiler(const PolicyInput& input, bool is_ip6) : input_(input), is_ip6_(is_ip6) {}
  port::PolicyRuleset run();

 private:
  struct Member {
    const PolicyPod* pod;
    Ip address;
    json::Node labels;
    json::Node namespace_labels;  // null: the Namespace is not known yet
  };

  // Of a local Pod, in one direction.
  struct Isolation {
    bool is_isolated = false;
    std::string name = "pods";
    std::vector<PolicyRule> jumps = {};
  };

  json::Node parse_labels(std::string_view text);
  Member member_of(const PolicyPod& pod, const Ip& address);
  void add_member(const PolicyPod& pod);
  void load_remote_pods();
  static bool selects(const PeerSelector& selector, const Member& member);
  const std::vector<size_t>& affected_by(const PeerSelector& selector);
  void isolate(Direction direction);
  void add_policy(const std::string& chain,
                  const std::vector<TrafficRule>& rules,
                  Direction direction);
  void add_dns(const TrafficRule& rule, std::vector<PolicyRule>& chain);
  PolicyRule on_ports(const std::vector<PolicyPort>& ports);
  std::string address_set(const PeerSelector& selector);
  std::string port_set(const PolicyPort& port);

  const PolicyInput& input_;
  const bool is_ip6_;
  json::Tree labels_;
  std::map<std::string, json::Node> namespaces_;
  std::vector<Member> members_;  // the local ones first
  size_t local_count_ = 0;
  std::unordered_map<std::string_view, std::vector<size_t>> affected_;  // by the selector's key
  bool has_remote_pods_ = false;
  port::PolicyRuleset ruleset_;
};

port::PolicyRuleset PolicyCompiler::run() {
  for (const PolicyPod& pod : input_.local_pods)
    add_member(pod);
  local_count_ = members_.size();
  isolate(Direction::kIngress);
  isolate(Direction::kEgress);
  return std::move(ruleset_);
}

json::Node PolicyCompiler::parse_labels(std::string_view text) {
  json::Tree tree;
  const Result<json::Node> labels = tree.parse(text);
  return labels ? labels_.detached(*labels) : json::Node();
}

PolicyCompiler::Member PolicyCompiler::member_of(const PolicyPod& pod, const Ip& address) {
  const auto [parsed, is_new] = namespaces_.try_emplace(pod.ns);
  if (const auto known = input_.namespaces.find(pod.ns); is_new && known != input_.namespaces.end())
    parsed->second = parse_labels(known->second);
  return {&pod, address, pod.labels ? parse_labels(*pod.labels) : json::Node(), parsed->second};
}

void PolicyCompiler::add_member(const PolicyPod& pod) {
  for (const Ip& address : pod.addresses) {
    if (address.is_ip6() == is_ip6_) members_.push_back(member_of(pod, address));
  }
}

void PolicyCompiler::load_remote_pods() {
  if (std::exchange(has_remote_pods_, true)) return;
  for (const auto& [name, pod] : input_.remote_pods)
    add_member(pod);
}

// Labels that are not known match only the empty selector, also where a label must be absent.
bool matches_known(const api::LabelSelector& selector, json::Node labels) {
  return selector.empty() || (labels && selector.matches(labels));
}

bool PolicyCompiler::selects(const PeerSelector& selector, const Member& member) {
  const bool in_namespace = selector.ns.empty()
                                ? matches_known(selector.namespaces, member.namespace_labels)
                                : selector.ns == member.pod->ns;
  return in_namespace && matches_known(selector.pods, member.labels);
}

// The local Pods that a policy isolates. One whose labels are not known is isolated by every policy
// of its namespace.
const std::vector<size_t>& PolicyCompiler::affected_by(const PeerSelector& selector) {
  const auto [known, is_new] = affected_.try_emplace(selector.key);
  for (size_t i = 0; is_new && i < local_count_; i++) {
    const Member& member = members_[i];
    if (member.pod->ns == selector.ns && (!member.labels || selector.pods.matches(member.labels)))
      known->second.push_back(i);
  }
  return known->second;
}

void PolicyCompiler::isolate(Direction direction) {
  const bool is_ingress = direction == Direction::kIngress;
  std::vector<Isolation> pods(local_count_);
  for (const auto& [name, policy] : input_.policies) {
    const auto& rules = is_ingress ? policy.ingress : policy.egress;
    if (!rules) continue;
    std::string chain;
    for (const size_t i : affected_by(policy.subjects)) {
      pods[i].is_isolated = true;
      if (rules->empty() || (!members_[i].labels && !policy.subjects.pods.empty())) continue;
      if (chain.empty()) {
        chain = join({is_ingress ? "ingress " : "egress ", name.first, "/", name.second});
        add_policy(chain, *rules, direction);
      }
      pods[i].name.append("|").append(chain);
      pods[i].jumps.push_back({.action = Action::kJump, .chain = chain});
    }
  }
  for (size_t i = 0; i < local_count_; i++) {
    if (!pods[i].is_isolated) continue;
    pods[i].jumps.push_back({.action = Action::kDrop});
    ruleset_.chains.try_emplace(pods[i].name, std::move(pods[i].jumps));
    (is_ingress ? ruleset_.ingress : ruleset_.egress)[members_[i].address] =
        std::move(pods[i].name);
  }
}

void PolicyCompiler::add_policy(const std::string& chain,
                                const std::vector<TrafficRule>& rules,
                                Direction direction) {
  const bool is_ingress = direction == Direction::kIngress;
  std::vector<PolicyRule> compiled;
  for (const TrafficRule& rule : rules) {
    const PolicyRule action = on_ports(rule.ports);
    if (rule.has_any_peer) compiled.push_back(action);
    for (const PeerSelector& selector : rule.selectors) {
      PolicyRule& added = compiled.emplace_back(action);
      added.match = is_ingress ? Match::kSourceSet : Match::kDestinationSet;
      added.set = address_set(selector);
    }
    for (const AddressRange& range : rule.ranges) {
      if (range.first.is_ip6() != is_ip6_) continue;
      PolicyRule& added = compiled.emplace_back(action);
      added.match = is_ingress ? Match::kSourceRange : Match::kDestinationRange;
      added.first = range.first;
      added.last = range.last;
    }
    if (!is_ingress && !is_ip6_) add_dns(rule, compiled);
  }
  ruleset_.chains[chain] = std::move(compiled);
}

void PolicyCompiler::add_dns(const TrafficRule& rule, std::vector<PolicyRule>& chain) {
  constexpr uint16_t kNamePort = 53;
  const ClusterDns& dns = input_.dns;
  std::vector<PolicyPort> allowed;
  for (const auto& each : {std::pair{Transport::kUdp, "dns"}, {Transport::kTcp, "dns-tcp"}}) {
    const auto is_it = [&](const PolicyPort& port) {
      return port.transport == each.first &&
             (port.name.empty() ? port.first <= kNamePort && kNamePort <= port.last
                                : port.name == each.second);
    };
    if (rule.ports.empty() || std::ranges::any_of(rule.ports, is_it))
      allowed.push_back({each.first, {}, dns.real.port, dns.real.port});
  }
  if (allowed.empty()) return;
  const PolicyPod pod{"kube-system", R"({"k8s-app":"kube-dns"})"};
  const Member server = member_of(pod, dns.real.address);
  const bool is_peer =
      rule.has_any_peer ||
      std::ranges::any_of(rule.selectors,
                          [&](const auto& each) { return selects(each, server); }) ||
      std::ranges::any_of(rule.ranges, [&](const AddressRange& range) {
        return range.contains(dns.service) || range.contains(dns.real.address);
      });
  if (!is_peer) return;
  PolicyRule& added = chain.emplace_back(on_ports(allowed));
  added.match = Match::kDestinationRange;
  added.first = added.last = dns.real.address;
}

// What happens to a packet of a peer: it is accepted, or goes to a chain that checks its port.
PolicyRule PolicyCompiler::on_ports(const std::vector<PolicyPort>& ports) {
  if (ports.empty()) return {};
  std::string name = "ports";
  std::vector<PolicyRule> rules;
  for (const PolicyPort& port : ports) {
    name += join({"|", std::to_string(static_cast<int>(port.transport)), " ", port.name, " ",
                  std::to_string(port.first), "-", std::to_string(port.last)});
    if (port.name.empty())
      rules.push_back({Match::kPortRange, Action::kAccept, port.transport, port.first, port.last});
    else
      rules.push_back({.match = Match::kPortSet, .set = port_set(port)});
  }
  ruleset_.chains.try_emplace(name, std::move(rules));
  return {.action = Action::kJump, .chain = std::move(name)};
}

std::string PolicyCompiler::address_set(const PeerSelector& selector) {
  const auto [set, is_new] = ruleset_.address_sets.try_emplace(selector.key);
  if (!is_new) return selector.key;
  load_remote_pods();
  for (const Member& member : members_) {
    if (selects(selector, member)) set->second.push_back(member.address);
  }
  return selector.key;
}

// A name means the port of the packet's destination, in both directions.
std::string PolicyCompiler::port_set(const PolicyPort& port) {
  std::string name = join({std::to_string(static_cast<int>(port.transport)), " ", port.name});
  const auto [set, is_new] = ruleset_.port_sets.try_emplace(name);
  if (!is_new) return name;
  load_remote_pods();
  for (const Member& member : members_) {
    for (const PolicyPort& own : member.pod->ports) {
      if (own.name == port.name && own.transport == port.transport)
        set->second.push_back({member.address, own.transport, own.first});
    }
  }
  return name;
}

}  // namespace

port::PolicyRuleset compile_policies(const PolicyInput& input, bool is_ip6) {
  return PolicyCompiler(input, is_ip6).run();
}

}  // namespace coracle::proxy
