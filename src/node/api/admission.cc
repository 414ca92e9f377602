// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/admission.h"

#include <algorithm>
#include <string_view>

#include "api/pod/allocated.h"
#include "api/pod/host_ports.h"
#include "api/pod/node_terms.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "node/api/preemption.h"
#include "node/api/spec.h"

namespace coracle::node {

namespace {

struct Need {
  std::string_view name;
  int64_t wanted = 0;
  int64_t capacity = 0;
  int64_t used = 0;
};

Refusal out_of(const Need& need) {
  return {join({"OutOf", need.name}),
          join({"Node didn't have enough resource: ", need.name,
                ", requested: ", std::to_string(need.wanted), ", used: ", std::to_string(need.used),
                ", capacity: ", std::to_string(need.capacity)})};
}

Refusal failed(std::string_view predicate, std::string_view why) {
  return {std::string(predicate), join({"Predicate ", predicate, " failed: ", why})};
}

// What the node does not speak of is none of its business.
std::vector<Need> needs_of(json::Node pod, json::Node allocatable) {
  std::vector<Need> needs;
  for (const json::Node has : allocatable) {
    const int64_t wanted = request_of(pod, has.key());
    if (wanted > 0 && has.key() != "pods")
      needs.push_back({has.key(), wanted, resource_amount(has.key(), has.string())});
  }
  // No node offers huge pages, and nothing would enforce their limits.
  const auto add_huge_pages = [&](json::Node owner) {
    for (const json::Node limit : owner["resources"]["limits"]) {
      const int64_t wanted = resource_amount(limit.key(), limit.string());
      if (limit.key().starts_with("hugepages-") && wanted > 0)
        needs.push_back({limit.key(), wanted});
    }
  };
  add_huge_pages(pod["spec"]);
  for (const ContainerSpec& container : containers_of(pod))
    add_huge_pages(container.node);
  return needs;
}

void count_others(std::vector<Need>& needs, const std::vector<api::ObjectRef>& others) {
  if (needs.empty()) return;
  for (const api::ObjectRef& other : others) {
    json::Tree tree;
    json::Tree copy;
    const json::Node pod = api::as_allocated(other->parse(tree), api::Deferred::kWaits, copy);
    for (Need& need : needs)
      need.used += request_of(pod, need.name);
  }
}

bool is_port_taken(const api::Object& pod, const std::vector<api::ObjectRef>& others) {
  const std::vector<api::HostPort> ports = api::host_ports(pod);
  return !ports.empty() && std::ranges::any_of(others, [&](const api::ObjectRef& other) {
    return api::conflict(ports, api::host_ports(*other));
  });
}

}  // namespace

Refusal refusal(const api::Object& pod, json::Node node, const Neighbours& neighbours) {
  json::Tree tree;
  const json::Node root = pod.parse(tree);
  const json::Node spec = root["spec"];
  std::vector<Need> needs = needs_of(root, node["status"]["allocatable"]);
  count_others(needs, neighbours.pods);
  needs.insert(needs.begin(),
               {"pods", 1, neighbours.pods_max, static_cast<int64_t>(neighbours.pods.size())});
  std::erase_if(needs, [](const Need& need) { return need.wanted <= need.capacity - need.used; });
  Refusal admitted;
  if (!needs.empty()) {
    std::vector<Shortfall> shortfalls;
    shortfalls.reserve(needs.size());
    for (const Need& need : needs)
      shortfalls.push_back({need.name, need.wanted - (need.capacity - need.used)});
    if (is_critical_pod(root))
      admitted.victims = preemption_victims(root, neighbours.pods, shortfalls);
    if (admitted.victims.empty()) return out_of(needs.front());
  }
  if (node && !api::node_suits(spec, node))
    return failed("NodeAffinity", "node(s) didn't match Pod's node affinity/selector");
  if (is_port_taken(pod, neighbours.pods))
    return failed("NodePorts", "node(s) didn't have free ports for the requested pod ports");
  if (!api::tolerates_node(spec, node, "NoExecute"))
    return failed("TaintToleration", "node(s) had taints that the pod didn't tolerate");
  return admitted;
}

Refusal unsupported_fields(const api::Object& pod) {
  json::Tree tree;
  const json::Node root = pod.parse(tree);
  root.remove("status");
  std::string fields;
  const auto add = [&](std::string_view field) {
    fields += join({fields.empty() ? "" : ", ", field});
  };
  const Result<std::vector<std::string>> unknown = api::check_fields(api::kPod, root);
  if (!unknown) return {"UnsupportedField", unknown.error().message};
  for (const std::string& each : *unknown) {
    if (each.find("\"spec.") != std::string::npos) add(each);
  }
  if (const Result<> valid = api::validate_create(api::kPod, root); !valid) {
    for (const Cause& cause : valid.error().causes) {
      if (cause.is_unsupported) add(cause.field);
    }
  }
  if (fields.empty()) return {};
  return {"UnsupportedField", "this node runs Coracle, which does not support " + fields};
}

}  // namespace coracle::node
