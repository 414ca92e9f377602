// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/policy/policy_compiler.h"

#include <algorithm>
#include <set>
#include <span>
#include <unordered_map>

#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::proxy {
namespace {

using port::PolicyRule;
using port::Transport;
using Match = PolicyRule::Match;
using Action = PolicyRule::Action;

// The unit of cost is one comparison of a label, or about four bytes at the peak of an update.
constexpr uint64_t kRuleCost = 256;
constexpr uint64_t kElementCost = 32;     // of a set
constexpr uint64_t kScannedPerCost = 16;  // Pods that a set may or may not hold
constexpr uint64_t kNameBytesPerCost = 2;
// The kernel validates a chain once for each path that leads to it.
constexpr uint64_t kValidationsPerCost = 8;
constexpr uint64_t kCostPerPod = 4096;  // Sets grow with the cluster, and so does the budget.

enum class Direction : uint8_t { kIngress, kEgress };
constexpr Direction kDirections[] = {Direction::kIngress, Direction::kEgress};

const std::optional<std::vector<TrafficRule>>& rules_of(const NetworkPolicy& policy,
                                                        Direction direction) {
  return direction == Direction::kIngress ? policy.ingress : policy.egress;
}

// Labels that are not known match only the empty selector, also where a label must be absent.
bool matches_known(const api::LabelSelector& selector, json::Node labels) {
  return selector.empty() || (labels && selector.matches(labels));
}

class PolicyCompiler {
 public:
  PolicyCompiler(const PolicyInput& input, bool is_ip6) : input_(input), is_ip6_(is_ip6) {}
  CompiledPolicies run();

 private:
  struct Member {
    const PolicyPod* pod;
    Ip address;
    json::Node labels;
  };
  struct Namespace {
    json::Node labels;  // null: the Namespace is not known yet
    std::vector<size_t> members;
  };
  // Local Pods that the same policies select. They share their chains.
  struct Group {
    std::vector<size_t> members;
    bool is_isolated[2] = {};  // by Direction
    std::vector<PolicyRule> jumps[2];
  };
  // A policy that selects a local Pod.
  struct Selecting {
    const NamespacedName* name;
    const NetworkPolicy* policy;
    const std::vector<size_t>* members;
  };

  json::Node parse_labels(std::string_view text);
  Namespace& namespace_of(const std::string& name);
  void add_member(const PolicyPod& pod);
  void load_remote_pods();
  const std::vector<size_t>& affected_by(const PeerSelector& selector);
  void form_groups(const std::vector<Selecting>& policies);
  uint64_t add_namespace(std::span<Selecting> policies, uint64_t share);
  bool add_policy(const Selecting& selecting);
  void add_chain(const std::string& chain,
                 const std::vector<TrafficRule>& rules,
                 Direction direction,
                 size_t pods);
  void add_dns(const TrafficRule& rule, std::vector<PolicyRule>& chain);
  void isolate(Direction direction);
  PolicyRule on_ports(const std::string& chain, const std::vector<PolicyPort>& ports);
  std::string address_set(const std::vector<PeerSelector>& selectors);
  void select(const PeerSelector& selector, const Namespace& ns, std::vector<bool>& selected);
  std::string port_set(const PolicyPort& port);
  bool charge(uint64_t cost) { return (spent_ += cost) <= allowed_; }

  const PolicyInput& input_;
  const bool is_ip6_;
  json::Tree labels_;
  std::map<std::string, Namespace> namespaces_;
  std::vector<Member> members_;  // the local ones first
  size_t local_count_ = 0;
  std::unordered_map<std::string_view, std::vector<size_t>> affected_;  // by the selector's key
  bool has_remote_pods_ = false;
  std::multimap<std::string_view, port::VirtualPort> named_ports_;
  bool has_named_ports_ = false;
  std::vector<Group> groups_;
  std::vector<size_t> group_of_;  // by local member
  uint64_t spent_ = 0;            // by the policy that is being compiled
  uint64_t allowed_ = 0;
  port::PolicyRuleset added_;  // by that policy
  CompiledPolicies result_;
};

// The namespaces take their turns from the smallest to the largest, and each may use an equal part
// of what is left. No namespace can thus take the part of another.
CompiledPolicies PolicyCompiler::run() {
  for (const PolicyPod& pod : input_.local_pods)
    add_member(pod);
  local_count_ = members_.size();
  std::vector<Selecting> policies;
  for (const auto& [name, policy] : input_.policies) {
    const std::vector<size_t>& members = affected_by(policy.subjects);
    if (!members.empty()) policies.push_back({&name, &policy, &members});
  }
  form_groups(policies);
  std::vector<std::pair<size_t, std::span<Selecting>>> by_size;
  for (size_t first = 0, end = 0; first < policies.size(); first = end) {
    size_t entries = 0;
    for (; end < policies.size() && policies[end].name->first == policies[first].name->first; ++end)
      entries += 1 + policies[end].policy->entries;
    by_size.emplace_back(entries, std::span(policies).subspan(first, end - first));
  }
  sort(by_size, [](const auto& a, const auto& b) { return a.first < b.first; });
  uint64_t left = kPolicyRulesPerNode * kRuleCost +
                  (input_.local_pods.size() + input_.remote_pods.members().size()) * kCostPerPod;
  for (size_t i = 0; i < by_size.size(); ++i)
    left -= add_namespace(by_size[i].second, left / (by_size.size() - i));
  for (const Direction direction : kDirections)
    isolate(direction);
  return std::move(result_);
}

json::Node PolicyCompiler::parse_labels(std::string_view text) {
  json::Tree tree;
  const Result<json::Node> labels = tree.parse(text);
  return labels ? labels_.detached(*labels) : json::Node();
}

PolicyCompiler::Namespace& PolicyCompiler::namespace_of(const std::string& name) {
  const auto [ns, is_new] = namespaces_.try_emplace(name);
  if (const auto known = input_.namespaces.find(name); is_new && known != input_.namespaces.end())
    ns->second.labels = parse_labels(known->second);
  return ns->second;
}

void PolicyCompiler::add_member(const PolicyPod& pod) {
  for (const Ip& address : pod.addresses) {
    if (address.is_ip6() != is_ip6_) continue;
    namespace_of(pod.ns).members.push_back(members_.size());
    members_.push_back({&pod, address, pod.labels ? parse_labels(*pod.labels) : json::Node()});
  }
}

void PolicyCompiler::load_remote_pods() {
  if (std::exchange(has_remote_pods_, true)) return;
  members_.reserve(members_.size() + input_.remote_pods.members().size());
  std::map<const PolicyPod*, json::Node> labels;
  for (const RemotePods::Member& each : input_.remote_pods.members()) {
    if (each.address.is_ip6() != is_ip6_) continue;
    const PolicyPod& pod = each.group->second.pod;
    json::Node& parsed = labels[&pod];
    if (!parsed) parsed = parse_labels(pod.labels.value_or(""));
    namespace_of(pod.ns).members.push_back(members_.size());
    members_.push_back({&pod, each.address, parsed});
  }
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

void PolicyCompiler::form_groups(const std::vector<Selecting>& policies) {
  std::vector<std::vector<size_t>> selected_by(local_count_);
  for (size_t at = 0; at < policies.size(); ++at) {
    for (const size_t member : *policies[at].members)
      selected_by[member].push_back(at);
  }
  std::map<std::pair<bool, std::vector<size_t>>, size_t> known;
  for (size_t member = 0; member < local_count_; ++member) {
    const auto [group, is_new] = known.try_emplace(
        {static_cast<bool>(members_[member].labels), std::move(selected_by[member])},
        groups_.size());
    if (is_new) groups_.emplace_back();
    groups_[group->second].members.push_back(member);
    group_of_.push_back(group->second);
  }
}

// Returns what it has used. Small policies go first, and each leaves half of the rest to the
// others.
uint64_t PolicyCompiler::add_namespace(std::span<Selecting> policies, uint64_t share) {
  sort(policies, [](const Selecting& a, const Selecting& b) {
    return a.policy->entries < b.policy->entries;
  });
  uint64_t left = share;
  for (const Selecting& each : policies) {
    std::optional<api::ObjectWork> work;
    if (input_.state != nullptr) {
      work.emplace(kPolicyComponent, *input_.state,
                   api::Key{&api::kNetworkPolicy, each.name->first, each.name->second});
    }
    spent_ = 0;
    allowed_ = &each == &policies.back() ? left : left / 2;
    if (!add_policy(each)) result_.refused.push_back(*each.name);
    left -= std::min(spent_, allowed_);
  }
  return share - left;
}

// False if it costs too much. It then isolates its Pods and allows nothing.
bool PolicyCompiler::add_policy(const Selecting& selecting) {
  const NetworkPolicy& policy = *selecting.policy;
  std::set<size_t> allowed_groups;
  for (const size_t member : *selecting.members) {
    for (const Direction direction : kDirections) {
      if (rules_of(policy, direction))
        groups_[group_of_[member]].is_isolated[static_cast<size_t>(direction)] = true;
    }
    if (members_[member].labels || policy.subjects.pods.empty())
      allowed_groups.insert(group_of_[member]);
  }
  if (policy.is_too_large()) return false;
  added_ = {};
  std::string chains[2];
  for (const Direction direction : kDirections) {
    const auto& rules = rules_of(policy, direction);
    if (!rules || rules->empty() || allowed_groups.empty()) continue;
    std::string& chain = chains[static_cast<size_t>(direction)];
    chain = join({direction == Direction::kIngress ? "ingress " : "egress ", selecting.name->first,
                  "/", selecting.name->second});
    charge(allowed_groups.size() * kRuleCost);
    add_chain(chain, *rules, direction, selecting.members->size());
  }
  if (spent_ > allowed_) return false;
  result_.ruleset.chains.merge(added_.chains);
  result_.ruleset.address_sets.merge(added_.address_sets);
  result_.ruleset.port_sets.merge(added_.port_sets);
  for (const size_t group : allowed_groups) {
    for (size_t direction = 0; direction < 2; ++direction) {
      if (chains[direction].empty()) continue;
      groups_[group].jumps[direction].push_back(
          {.action = Action::kJump, .chain = chains[direction]});
    }
  }
  return true;
}

// A group's chain is named after its first Pod.
void PolicyCompiler::isolate(Direction direction) {
  const bool is_ingress = direction == Direction::kIngress;
  for (Group& group : groups_) {
    if (!group.is_isolated[static_cast<size_t>(direction)]) continue;
    std::vector<PolicyRule>& jumps = group.jumps[static_cast<size_t>(direction)];
    // The order does not depend on the sizes, so a change of one policy leaves this chain alone.
    sort(jumps, [](const PolicyRule& a, const PolicyRule& b) { return a.chain < b.chain; });
    jumps.push_back({.action = Action::kDrop});
    const std::string chain =
        join({is_ingress ? "to " : "from ", members_[group.members.front()].address.text()});
    result_.ruleset.chains[chain] = std::move(jumps);
    for (const size_t member : group.members)
      (is_ingress ? result_.ruleset.ingress : result_.ruleset.egress)[members_[member].address] =
          chain;
  }
}

void PolicyCompiler::add_chain(const std::string& chain,
                               const std::vector<TrafficRule>& rules,
                               Direction direction,
                               size_t pods) {
  const bool is_ingress = direction == Direction::kIngress;
  std::vector<PolicyRule>& compiled = added_.chains[chain];
  for (size_t at = 0; at < rules.size(); ++at) {
    const TrafficRule& rule = rules[at];
    const auto is_of_family = [this](const AddressRange& range) {
      return range.first.is_ip6() == is_ip6_;
    };
    const uint64_t peers = static_cast<uint64_t>(std::ranges::count_if(rule.ranges, is_of_family)) +
                           (rule.has_any_peer || !rule.selectors.empty() ? 1 : 0);
    if (!charge((peers + rule.ports.size()) * kRuleCost +
                peers * (rule.ports.size() + 1) * pods / kValidationsPerCost))
      return;
    const PolicyRule action = on_ports(join({chain, " ", std::to_string(at)}), rule.ports);
    if (!charge(peers * action.chain.size() / kNameBytesPerCost)) return;
    if (rule.has_any_peer) compiled.push_back(action);
    if (!rule.selectors.empty()) {
      PolicyRule& added = compiled.emplace_back(action);
      added.match = is_ingress ? Match::kSourceSet : Match::kDestinationSet;
      added.set = address_set(rule.selectors);
    }
    for (const AddressRange& range : rule.ranges) {
      if (!is_of_family(range)) continue;
      PolicyRule& added = compiled.emplace_back(action);
      added.match = is_ingress ? Match::kSourceRange : Match::kDestinationRange;
      added.first = range.first;
      added.last = range.last;
    }
    if (!is_ingress && is_ip6_ == input_.dns.service.is_ip6()) add_dns(rule, compiled);
  }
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
  const std::string ns = "kube-system";
  json::Tree tree;
  tree.make_object().set("k8s-app", "kube-dns");
  const auto selects_server = [&](const PeerSelector& selector) {
    const bool in_namespace = selector.ns.empty()
                                  ? matches_known(selector.namespaces, namespace_of(ns).labels)
                                  : selector.ns == ns;
    return in_namespace && selector.pods.matches(tree.root());
  };
  const bool is_peer = rule.has_any_peer || std::ranges::any_of(rule.selectors, selects_server) ||
                       std::ranges::any_of(rule.ranges, [&](const AddressRange& range) {
                         return range.contains(dns.service) || range.contains(dns.real.address);
                       });
  if (!is_peer || !charge(kRuleCost)) return;
  PolicyRule& added = chain.emplace_back(on_ports({}, allowed));
  added.match = Match::kDestinationRange;
  added.first = added.last = dns.real.address;
}

// What happens to a packet of a peer: it is accepted, or goes to a chain that checks its port. A
// chain for a few ports is named after them, so that policies share it. Any other is named `chain`.
PolicyRule PolicyCompiler::on_ports(const std::string& chain,
                                    const std::vector<PolicyPort>& ports) {
  constexpr size_t kSharedPortsMax = 4;
  if (ports.empty()) return {};
  const bool is_shared = ports.size() <= kSharedPortsMax;
  std::string name = is_shared ? "ports" : chain;
  std::vector<PolicyRule> rules;
  for (const PolicyPort& port : ports) {
    if (is_shared) {
      name += join({"|", std::to_string(static_cast<int>(port.transport)), " ", port.name, " ",
                    std::to_string(port.first), "-", std::to_string(port.last)});
    }
    if (port.name.empty())
      rules.push_back({Match::kPortRange, Action::kAccept, port.transport, port.first, port.last});
    else
      rules.push_back({.match = Match::kPortSet, .set = port_set(port)});
  }
  added_.chains.try_emplace(name, std::move(rules));
  return {.action = Action::kJump, .chain = std::move(name)};
}

// One set has the Pods of all selectors of a rule.
std::string PolicyCompiler::address_set(const std::vector<PeerSelector>& selectors) {
  std::string name;
  for (const PeerSelector& selector : selectors)
    name += join({name.empty() ? "" : "\n", selector.key});
  charge(name.size() / kNameBytesPerCost);
  if (result_.ruleset.address_sets.contains(name)) return name;
  const auto [set, is_new] = added_.address_sets.try_emplace(name);
  if (!is_new || !charge(kRuleCost)) return name;
  load_remote_pods();
  std::vector<bool> selected(members_.size());
  for (const PeerSelector& selector : selectors) {
    if (!selector.ns.empty()) {
      select(selector, namespace_of(selector.ns), selected);
    } else if (charge(namespaces_.size() * selector.requirements)) {
      for (const auto& [ns_name, ns] : namespaces_) {
        if (matches_known(selector.namespaces, ns.labels)) select(selector, ns, selected);
      }
    }
  }
  const auto count = static_cast<size_t>(std::count(selected.begin(), selected.end(), true));
  if (!charge(count * kElementCost + selected.size() / kScannedPerCost)) return name;
  set->second.reserve(count);
  for (size_t member = 0; member < selected.size(); ++member) {
    if (selected[member]) set->second.push_back(members_[member].address);
  }
  return name;
}

void PolicyCompiler::select(const PeerSelector& selector,
                            const Namespace& ns,
                            std::vector<bool>& selected) {
  if (!charge(ns.members.size() * selector.requirements)) return;
  for (const size_t member : ns.members) {
    if (matches_known(selector.pods, members_[member].labels)) selected[member] = true;
  }
}

// A name means the port of the packet's destination, in both directions.
std::string PolicyCompiler::port_set(const PolicyPort& port) {
  std::string name = join({std::to_string(static_cast<int>(port.transport)), " ", port.name});
  if (result_.ruleset.port_sets.contains(name)) return name;
  const auto [set, is_new] = added_.port_sets.try_emplace(name);
  if (!is_new || !charge(kRuleCost)) return name;
  load_remote_pods();
  if (!std::exchange(has_named_ports_, true)) {
    for (const Member& member : members_) {
      for (const PolicyPort& own : member.pod->ports)
        named_ports_.emplace(own.name, port::VirtualPort{member.address, own.transport, own.first});
    }
  }
  for (auto [at, end] = named_ports_.equal_range(port.name); at != end && charge(kElementCost);
       ++at) {
    if (at->second.transport == port.transport) set->second.push_back(at->second);
  }
  return name;
}

}  // namespace

CompiledPolicies compile_policies(const PolicyInput& input, bool is_ip6) {
  return PolicyCompiler(input, is_ip6).run();
}

}  // namespace coracle::proxy
