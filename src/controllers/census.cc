// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/census.h"

#include <algorithm>

#include "api/load_balancer.h"
#include "api/pod_cidrs.h"
#include "api/quantity.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "base/sort.h"
#include "controllers/pods.h"
#include "controllers/skim.h"

namespace coracle::controllers {

namespace {

constexpr const api::Kind* kAdopted[] = {&api::kPod, &api::kReplicaSet, &api::kControllerRevision,
                                         &api::kEndpointSlice};

// Where a pod stands among those that are alike.
std::string group_of(const api::Object& pod) {
  return join({pod.ns(), "/", api::skim_value(pod.text(), {"metadata", "labels"})});
}

std::string placement_of(const api::Object& node) {
  constexpr size_t kBytesMax = 2048;
  const std::string_view labels = api::skim_value(node.text(), {"metadata", "labels"});
  const std::string_view taints = api::skim_value(node.text(), {"spec", "taints"});
  if (labels.size() + taints.size() > kBytesMax) return {};
  return join({R"({"metadata":{"name":")", node.name(), R"(","labels":)",
               labels.empty() ? "{}" : labels, R"(},"spec":{"taints":)",
               taints.empty() ? "[]" : taints, "}}"});
}

size_t mark_of(std::string_view ns, json::Node label) {
  return std::hash<std::string>{}(join({ns, "/", label.key(), "=", label.string()}));
}

}  // namespace

size_t excess_bytes(const api::Object& pod) {
  constexpr size_t kOrdinaryBytes = size_t{16} * 1024;
  return pod.text().size() - std::min(pod.text().size(), kOrdinaryBytes);
}

bool says_ended(const api::Object& pod) {
  return contains(pod.after_metadata(), "\"phase\":\"Succeeded\"") ||
         contains(pod.after_metadata(), "\"phase\":\"Failed\"");
}

std::string zone_of(json::Node node) {
  const json::Node labels = node["metadata"]["labels"];
  return join({labels["topology.kubernetes.io/region"].string(), "/",
               labels["topology.kubernetes.io/zone"].string()});
}

void Census::see(const News& change) {
  const api::Object& object = *change.after;
  if (std::ranges::find(kAdopted, &object.kind()) != std::end(kAdopted)) {
    if (change.type == api::ChangeType::kDeleted || change.owner().controls())
      orphans_.erase(object.key());
    else
      orphans_.insert(object.key());
  }
  see_owners(change);
  if (&object.kind() == &api::kNode)
    see_node(change);
  else if (&object.kind() == &api::kPod)
    see_pod(change);
  else if (&object.kind() == &api::kService)
    see_service(change);
  else if (counts(object.kind()))
    see_counted(change);
}

void Census::see_owners(const api::Change& change) {
  const bool deleted = change.type == api::ChangeType::kDeleted;
  const bool had_owners = change.before && change.before->has_owners();
  if (had_owners && !deleted && has_same_owners(*change.before, *change.after)) return;
  if (had_owners) index_dependent(*change.before, false);
  if (!deleted && change.after->has_owners()) index_dependent(*change.after, true);
}

void Census::index_dependent(const api::Object& object, bool is_added) {
  api::Skimmer skimmer(object.text());
  if (!skimmer.enter("metadata") || !skimmer.enter("ownerReferences") || !skimmer.take('[')) return;
  std::vector<uint64_t> hashes;
  do {
    const std::string_view owner = skimmer.take_value();
    if (&object.kind() == &api::kPod && contains(owner, "\"controller\":true")) continue;
    hashes.push_back(std::hash<std::string_view>{}(api::skim(owner, {"uid"})));
  } while (skimmer.take(','));
  if (is_added)
    other_dependents_.add(hashes, object.key());
  else
    other_dependents_.remove(hashes, object.key());
}

std::vector<api::Key> Census::other_dependents(std::string_view uid) const {
  std::vector<api::Key> keys;
  const size_t hash = std::hash<std::string_view>{}(uid);
  for (const std::string_view key : other_dependents_.find(hash)) {
    const api::StoredName name = api::parse_storage_key(key);
    if (name.kind != nullptr)
      keys.push_back({name.kind, std::string(name.ns), std::string(name.name)});
  }
  return keys;
}

bool Census::counts(const api::Kind& kind) {
  return &kind == &api::kSecret || &kind == &api::kConfigMap || kind.is_custom;
}

void Census::see_counted(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool deleted = change.type == api::ChangeType::kDeleted;
  const std::string prefix = join({api::storage_prefix(object.kind()), object.ns()});
  if (change.type == api::ChangeType::kAdded) ++counts_[prefix];
  if (deleted && --counts_[prefix] <= 0) counts_.erase(prefix);
  if (&object.kind() != &api::kSecret) return;
  api::Key key{&object.kind(), std::string(object.ns()), std::string(object.name())};
  if (!deleted && contains(object.text(), "kubernetes.io/service-account-token"))
    account_tokens_.insert(std::move(key));
  else
    account_tokens_.erase(key);
}

int64_t Census::count(const api::Kind& kind, std::string_view ns) const {
  const auto found = counts_.find(join({api::storage_prefix(kind), ns}));
  return found == counts_.end() ? 0 : found->second;
}

std::vector<api::Key> Census::account_tokens(std::string_view ns) const {
  std::vector<api::Key> keys;
  auto at = account_tokens_.lower_bound({&api::kSecret, std::string(ns), {}});
  for (; at != account_tokens_.end() && at->ns == ns; ++at)
    keys.push_back(*at);
  return keys;
}

void Census::see_node(const api::Change& change) {
  Node& node = nodes_[std::string(change.after->name())];
  api::PodNames pods = std::move(node.pods);
  node = read_after(change);
  if (node.exists) node.placement = placement_of(*change.after);
  node.pods = std::move(pods);
  if (!node.exists && node.pods.empty()) nodes_.erase(nodes_.find(change.after->name()));
}

Census::Node Census::read_before(const api::Change& change) {
  return change.before ? read(*change.before) : Node();
}

Census::Node Census::read_after(const api::Change& change) {
  return change.type == api::ChangeType::kDeleted ? Node() : read(*change.after);
}

Census::Node Census::read(const api::Object& stored) {
  Node node;
  json::Tree tree;
  const json::Node object = stored.parse(tree);
  node.exists = true;
  node.ready = is_ready(object);
  node.zone = zone_of(object);
  node.cpu_millis =
      api::quantity_millis(object["status"]["allocatable"]["cpu"].string()).value_or(0);
  node.part = api::pod_cidrs(object);
  for (const json::Node address : object["status"]["addresses"]) {
    if (address["type"].string() != "InternalIP") continue;
    const std::optional<Ip> ip = parse_ip(address["address"].string());
    if (ip && ip->is_ip6())
      node.address6 = ip;
    else if (ip)
      node.address = *ip->ip4();
  }
  const Ip primary = node.address.value != 0 ? node.address : node.address6.value_or(Ip());
  const bool reachable = !primary.is_any() && !is_loopback(primary);
  node.balances =
      node.ready && reachable && !object["metadata"]["labels"][api::kExcludedFromBalancers];
  for (const json::Node taint : object["spec"]["taints"]) {
    const std::string_view key = taint["key"].string();
    node.reserved = node.reserved || key.starts_with("node-role.kubernetes.io/");
    if (taint["effect"].string() != "NoExecute") continue;
    node.evicts = true;
    node.not_ready_evicts = node.not_ready_evicts || key == "node.kubernetes.io/not-ready";
    node.unreachable_evicts = node.unreachable_evicts || key == "node.kubernetes.io/unreachable";
  }
  return node;
}

// A pod is bound once: most changes of pods are none of that kind.
void Census::see_pod(const News& change) {
  see_labels(change);
  see_controller(change);
  const bool deleted = change.type == api::ChangeType::kDeleted;
  pod_count_ += change.type == api::ChangeType::kAdded ? 1 : 0;
  pod_count_ -= deleted ? 1 : 0;
  ended_ += !deleted && change.has_ended() ? 1 : 0;
  ended_ -= change.had_ended() ? 1 : 0;
  ended_excess_ += !deleted && change.has_ended() ? excess_bytes(*change.after) : 0;
  ended_excess_ -= change.had_ended() ? excess_bytes(*change.before) : 0;
  const std::string_view on = change.node();
  if (on.empty() || (!deleted && on == change.node_before())) return;
  const auto node = nodes_.try_emplace(std::string(on)).first;
  api::PodNames& pods = node->second.pods;
  if (deleted)
    pods.remove(*change.after);
  else
    pods.add(*change.after);
  if (pods.empty() && !node->second.exists) nodes_.erase(node);
}

void Census::see_labels(const api::Change& change) {
  const std::string after =
      change.type == api::ChangeType::kDeleted ? std::string() : group_of(*change.after);
  if (change.before) {
    const std::string before = group_of(*change.before);
    if (before == after) return;
    const auto group = alike_.find(before);
    if (group != alike_.end()) {
      group->second.remove(*change.before);
      if (group->second.empty()) alike_.erase(group);
    }
  }
  if (!after.empty()) alike_[after].add(*change.after);
}

void Census::see_controller(const News& change) {
  const std::string_view before = change.owner_before().uid;
  const std::string_view after =
      change.type == api::ChangeType::kDeleted ? std::string_view() : change.owner().uid;
  if (before == after) return;
  if (const auto group = controlled_.find(before); group != controlled_.end()) {
    group->second.remove(*change.after);
    if (group->second.empty()) controlled_.erase(group);
  }
  if (!after.empty()) controlled_[std::string(after)].add(*change.after);
}

// Behind a label that is no other's, if there is one: what all of a release have tells them little
// apart.
void Census::see_service(const api::Change& change) {
  const std::string name(change.after->name());
  const std::string_view ns = change.after->ns();
  json::Tree tree;
  if (change.before) {
    for (const json::Node label : change.before->parse(tree)["spec"]["selector"])
      selecting_.erase({mark_of(ns, label), name});
  }
  if (change.type == api::ChangeType::kDeleted) return;
  std::optional<size_t> mark;
  for (const json::Node label : change.after->parse(tree)["spec"]["selector"]) {
    mark = mark_of(ns, label);
    const auto other = selecting_.lower_bound({*mark, {}});
    if (other == selecting_.end() || other->first != *mark) break;
  }
  if (mark) selecting_.emplace(*mark, name);
}

std::vector<api::ObjectRef> Census::services_for(const api::State& state,
                                                 std::string_view ns,
                                                 json::Node labels) const {
  std::vector<api::ObjectRef> services;
  for (const json::Node label : labels) {
    const size_t mark = mark_of(ns, label);
    for (auto at = selecting_.lower_bound({mark, {}}); at != selecting_.end() && at->first == mark;
         ++at) {
      if (api::ObjectRef service = state.get(api::kService, ns, at->second))
        services.push_back(std::move(service));
    }
  }
  return services;
}

std::vector<std::string_view> Census::names_controlled_by(const api::Object& owner) const {
  std::vector<std::string_view> names;
  const auto group = controlled_.find(owner.uid());
  if (group == controlled_.end()) return names;
  for (const auto& pod : group->second.list()) {
    if (pod.ns == owner.ns()) names.push_back(pod.name);
  }
  return names;
}

std::vector<std::string_view> Census::names_with(std::string_view ns,
                                                 const api::LabelSelector& selector) const {
  std::vector<std::string_view> names;
  const std::string prefix = join({ns, "/"});
  for (auto group = alike_.lower_bound(prefix);
       group != alike_.end() && group->first.starts_with(prefix); ++group) {
    json::Tree tree;
    const auto labels = tree.parse(group->first.substr(prefix.size()));
    if (!selector.matches(labels ? *labels : json::Node())) continue;
    for (const auto& pod : group->second.list())
      names.push_back(pod.name);
  }
  sort(names);
  return names;
}

std::vector<std::string_view> Census::orphan_names(const api::Kind& kind,
                                                   std::string_view ns) const {
  std::vector<std::string_view> names;
  const std::string prefix = join({api::storage_prefix(kind), ns, "/"});
  for (auto key = orphans_.lower_bound(prefix); key != orphans_.end() && key->starts_with(prefix);
       ++key)
    names.push_back(std::string_view(*key).substr(prefix.size()));
  return names;
}

}  // namespace coracle::controllers
