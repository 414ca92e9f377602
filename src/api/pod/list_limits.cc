// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/list_limits.h"

#include "api/schema/errors.h"
#include "base/bytes.h"

namespace coracle::api {

std::string ListExcess::message() const {
  return join({"the Pod has ", std::to_string(count), " ", items, ", which exceeds the limit of ",
               std::to_string(limit)});
}

std::optional<ListExcess> find_list_excess(json::Node pod_spec) {
  const auto resources_of = [](json::Node holder) {
    return holder["resources"]["requests"].size() + holder["resources"]["limits"].size();
  };
  size_t containers = 0;
  size_t host_ports = 0;
  size_t resources = resources_of(pod_spec) + pod_spec["overhead"].size();
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : pod_spec[list]) {
      ++containers;
      resources += resources_of(container);
      for (const json::Node port : container["ports"])
        host_ports += port["hostPort"].integer() > 0 ? 1 : 0;
    }
  }
  size_t claims = 0;
  for (const json::Node volume : pod_spec["volumes"])
    claims += volume["persistentVolumeClaim"] || volume["ephemeral"] ? 1 : 0;
  size_t terms = 0;
  for (const char* kind : {"podAffinity", "podAntiAffinity"}) {
    for (const json::Node list : pod_spec["affinity"][kind])
      terms += list.size();
  }
  const ListExcess all[] = {
      {"spec.containers", "containers", containers, 256},
      {"spec.containers", "host ports", host_ports, 2048},
      {"spec.containers", "resource requests and limits", resources, kResourcesPerPodMax},
      {"spec.volumes", "volumes", pod_spec["volumes"].size(), 1024},
      {"spec.volumes", "volumes from claims", claims, kClaimsPerPodMax},
      {"spec.resourceClaims", "resource claims", pod_spec["resourceClaims"].size(),
       kClaimsPerPodMax},
      {"spec.affinity", "Pod affinity terms", terms, 256},
      {"spec.topologySpreadConstraints", "topology spread constraints",
       pod_spec["topologySpreadConstraints"].size(), 64},
      {"spec.readinessGates", "readiness gates", pod_spec["readinessGates"].size(), 256},
  };
  for (const ListExcess& each : all) {
    if (each.count > each.limit) return each;
  }
  return std::nullopt;
}

Result<> check_list_limits(json::Node pod) {
  const std::optional<ListExcess> excess = find_list_excess(pod["spec"]);
  const bool is_unenforceable = !pod["spec"]["nodeName"].string().empty() &&
                                is_large_anti_affinity(required_anti_affinity(pod["spec"]));
  if (!excess && !is_unenforceable) return {};
  Errors errors;
  if (excess)
    errors.forbidden(excess->path, excess->message());
  else
    errors.forbidden("spec.affinity.podAntiAffinity",
                     "required terms above 8 KiB cannot be enforced for a Pod with spec.nodeName");
  return errors.to_error("Pod", pod["metadata"]["name"].string());
}

json::Node required_anti_affinity(json::Node pod_spec) {
  return pod_spec["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
}

bool is_large_anti_affinity(json::Node terms) {
  return terms && json::write(terms).size() > size_t{8} * 1024;
}

}  // namespace coracle::api
