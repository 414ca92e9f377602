// SPDX-License-Identifier: GPL-2.0-or-later
#include <algorithm>
#include <set>

#include "api/pod/node_terms.h"
#include "api/pod/pod_phase.h"
#include "tests/sim/convergence.h"
#include "tests/sim/convergence_rules.h"
#include "tests/sim/placement.h"

namespace coracle::sim {
namespace {

// Those of the node controller, as "unreachable:NoExecute ".
std::string own_taints(json::Node node) {
  constexpr std::string_view kPrefix = "node.kubernetes.io/";
  std::string taints;
  for (const json::Node taint : node["spec"]["taints"]) {
    if (const std::string_view key = taint["key"].string(); key.starts_with(kPrefix))
      taints += join({key.substr(kPrefix.size()), ":", taint["effect"].string(), " "});
  }
  return taints;
}

std::string nodes_are_ready(const AtRest& cluster) {
  std::set<std::string> parts;
  const std::string wrong =
      first_wrong(cluster, api::kNode, [&](const api::Object&, json::Node node) -> std::string {
        if (condition(node, "Ready") != "True") return "not Ready";
        const bool cordoned = node["spec"]["unschedulable"].boolean();
        if (own_taints(node) != (cordoned ? "unschedulable:NoSchedule " : ""))
          return "its taints are " + own_taints(node);
        for (const json::Node part : node["spec"]["podCIDRs"])
          parts.emplace(part.string());
        return node["metadata"]["annotations"]["node.alpha.kubernetes.io/ttl"] ? "" : "no ttl";
      });
  if (!wrong.empty()) return wrong;
  return parts.size() == 2 * kNodes ? "" : "not every node has pod addresses of its own";
}

std::string waits_with_reason(const AtRest& cluster, json::Node pod) {
  if (const std::string place = place_for(cluster.state, pod); !place.empty())
    return "not scheduled, though it fits " + place;
  if (pod["status"]["nominatedNodeName"]) return "still nominated";
  return condition(pod, "PodScheduled") == "False" ? "" : "does not say that it waits";
}

std::string runs_on(const AtRest& cluster, const Kubelet& kubelet, json::Node pod) {
  if (pod["status"]["phase"].string() != "Running") return "not Running";
  if (condition(pod, "Ready") != "True") return "not Ready";
  const auto found = kubelet.containers().find(std::string(pod["metadata"]["uid"].string()));
  if (found == kubelet.containers().end()) return "no container";
  if (found->second != pod["status"]["podIP"].string()) return "another address";
  json::Tree tree;
  const json::Node node = cluster.state.get(api::kNode, {}, kubelet.name())->parse(tree);
  if (!api::tolerates_node(pod["spec"], node, "NoExecute")) return "not evicted";
  return is_crowded(cluster.state, pod) ? "its node has no room for it" : "";
}

std::string pods_run_or_fit_nowhere(const AtRest& cluster) {
  size_t containers = 0;
  for (const auto& kubelet : cluster.kubelets)
    containers += kubelet->containers().size();
  const std::string wrong =
      first_wrong(cluster, api::kPod, [&](const api::Object&, json::Node pod) {
        if (api::has_ended(pod)) return std::string();
        const auto kubelet =
            std::ranges::find(cluster.kubelets, pod["spec"]["nodeName"].string(), &Kubelet::name);
        if (kubelet == cluster.kubelets.end()) return waits_with_reason(cluster, pod);
        --containers;
        return runs_on(cluster, **kubelet, pod);
      });
  return wrong.empty() && containers > 0 ? "a container too many" : wrong;
}

constexpr RestRule kRules[] = {nodes_are_ready, pods_run_or_fit_nowhere};

// For ever, as the pods of DaemonSets do.
bool bears_silence(json::Node pod) {
  for (const json::Node toleration : pod["spec"]["tolerations"]) {
    if (toleration["key"].string() == "node.kubernetes.io/unreachable")
      return !toleration["tolerationSeconds"];
  }
  return false;
}

}  // namespace

std::span<const RestRule> node_rules() {
  return kRules;
}

std::string what_is_missing_after(Loss loss, const AtRest& cluster, std::string_view node) {
  if (const api::ObjectRef object = cluster.state.get(api::kNode, {}, node)) {
    json::Tree tree;
    if (condition(object->parse(tree), "Ready") != "Unknown") return "the node is not Unknown";
    if (own_taints(tree.root()).find("unreachable:NoExecute") == std::string::npos)
      return "the node is not tainted";
  }
  return first_wrong(cluster, api::kPod, [&](const api::Object& object, json::Node pod) {
    if (pod["spec"]["nodeName"].string() != node) return "";
    if (condition(pod, "Ready") == "True") return "still Ready";
    if (loss == Loss::kNoticed) return "";
    if (!object.deleting() && !bears_silence(pod)) return "not evicted";
    if (loss == Loss::kEvicted) return "";
    return loss == Loss::kDeleted || object.deleting() ? "still there" : "";
  });
}

}  // namespace coracle::sim
