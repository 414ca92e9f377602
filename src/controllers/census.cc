// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/census.h"

#include <algorithm>

#include "api/load_balancer.h"
#include "api/pod_cidrs.h"
#include "api/quantity.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/pods.h"
#include "controllers/skim.h"

namespace coracle::controllers {

namespace {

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
  if (&object.kind() == &api::kNode)
    see_node(change);
  else if (&object.kind() == &api::kPod)
    see_pod(change);
  else if (&object.kind() == &api::kService)
    see_service(change);
}

size_t Census::bytes() const {
  constexpr size_t kNodeBytes = sizeof(Node) + 400;  // with the usual labels
  constexpr size_t kServiceBytes = 100;
  return nodes_.size() * kNodeBytes + selecting_.size() * kServiceBytes;
}

void Census::see_node(const api::Change& change) {
  const std::string name(change.after->name());
  Node node = read_after(change);
  node.placement = placement_of(*change.after);
  const Node before = std::exchange(nodes_[name], node);
  if (node.exists) count_node(node, true);
  if (before.exists) count_node(before, false);
  if ((node.not_ready_evicts && !before.not_ready_evicts) ||
      (node.unreachable_evicts && !before.unreachable_evicts))
    zones_[node.zone].last_tainted = name;
  if (!node.exists) nodes_.erase(name);
}

void Census::count_node(const Node& node, bool is_added) {
  const auto change = [is_added](size_t& count) { is_added ? ++count : --count; };
  Zone& zone = zones_[node.zone];
  change(node.ready ? zone.ready : zone.not_ready);
  if (node.ready) change(ready_nodes_);
  if (zone.ready + zone.not_ready == 0) zones_.erase(node.zone);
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

void Census::see_pod(const News& change) {
  const bool deleted = change.type == api::ChangeType::kDeleted;
  pod_count_ += change.type == api::ChangeType::kAdded ? 1 : 0;
  pod_count_ -= deleted ? 1 : 0;
  ended_ += !deleted && change.has_ended() ? 1 : 0;
  ended_ -= change.had_ended() ? 1 : 0;
  ended_excess_ += !deleted && change.has_ended() ? excess_bytes(*change.after) : 0;
  ended_excess_ -= change.had_ended() ? excess_bytes(*change.before) : 0;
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

}  // namespace coracle::controllers
