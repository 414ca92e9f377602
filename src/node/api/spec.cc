// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/spec.h"

#include <algorithm>

#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "base/bytes.h"

namespace coracle::node {

std::vector<ContainerSpec> containers_of(json::Node pod) {
  std::vector<ContainerSpec> all;
  all.reserve(pod["spec"]["initContainers"].size() + pod["spec"]["containers"].size());
  for (const json::Node node : pod["spec"]["initContainers"])
    all.push_back({node, true, node["restartPolicy"].string() == "Always", false, all.size()});
  for (const json::Node node : pod["spec"]["containers"])
    all.push_back({node, false, false, false, all.size()});
  for (const json::Node node : pod["spec"]["ephemeralContainers"])
    all.push_back({node, false, false, true, all.size()});
  return all;
}

int64_t resource_amount(std::string_view resource, std::string_view quantity) {
  if (quantity.empty()) return 0;
  return (resource == "cpu" ? api::quantity_millis(quantity) : api::quantity_value(quantity))
      .value_or(0);
}

int64_t request_of(json::Node pod, std::string_view resource) {
  return api::pod_amount(pod["spec"], "requests", resource,
                         resource == "cpu" ? api::quantity_millis : api::quantity_value);
}

RestartPolicy restart_policy(json::Node pod) {
  const std::string_view policy = pod["spec"]["restartPolicy"].string();
  if (policy == "Never") return RestartPolicy::kNever;
  return policy == "OnFailure" ? RestartPolicy::kOnFailure : RestartPolicy::kAlways;
}

namespace {

// Upstream pkg/apis/core/v1/helper/qos: only cpu and memory count, zero is absent.
struct QosSums {
  bool any = false;
  bool guaranteed = true;
};

void weigh(json::Node container, QosSums& sums) {
  const json::Node resources = container["resources"];
  for (const std::string_view name : {"cpu", "memory"}) {
    const std::string_view limit = resources["limits"][name].string();
    std::string_view request = resources["requests"][name].string();
    if (request.empty()) request = limit;
    const bool has_limit = !limit.empty() && api::compare_quantities(limit, "0") > 0;
    const bool has_request = !request.empty() && api::compare_quantities(request, "0") > 0;
    sums.any = sums.any || has_limit || has_request;
    if (!has_limit || (has_request && api::compare_quantities(limit, request) != 0))
      sums.guaranteed = false;
  }
}

}  // namespace

Qos qos_of(json::Node pod) {
  QosSums sums;
  if (api::has_pod_resources(pod["spec"])) {
    weigh(pod["spec"], sums);
  } else {
    for (const ContainerSpec& container : containers_of(pod)) {
      if (!container.ephemeral) weigh(container.node, sums);
    }
  }
  if (!sums.any) return Qos::kBestEffort;
  return sums.guaranteed ? Qos::kGuaranteed : Qos::kBurstable;
}

std::string_view qos_name(Qos qos) {
  if (qos == Qos::kGuaranteed) return "Guaranteed";
  return qos == Qos::kBurstable ? "Burstable" : "BestEffort";
}

bool is_deleting(json::Node pod) {
  return !pod["metadata"]["deletionTimestamp"].string().empty();
}

// Anybody can set the annotation, but a UID that a server has made has dashes.
bool is_critical_pod(json::Node pod) {
  const json::Node meta = pod["metadata"];
  const bool is_static = meta["annotations"]["kubernetes.io/config.source"].string() == "file" &&
                         meta["uid"].string().find('-') == std::string_view::npos;
  return is_static || pod["spec"]["priority"].integer() >= 2'000'000'000;
}

int64_t grace_seconds(json::Node pod) {
  const int64_t of_spec = pod["spec"]["terminationGracePeriodSeconds"].integer(30);
  constexpr int64_t kMax = 1 << 30;  // A deadline stays within the range of the clock.
  if (!is_deleting(pod)) return of_spec < 0 ? 1 : std::min(of_spec, kMax);
  return std::clamp<int64_t>(pod["metadata"]["deletionGracePeriodSeconds"].integer(of_spec), 1,
                             kMax);
}

std::string pod_label(json::Node pod) {
  const json::Node meta = pod["metadata"];
  return join(
      {meta["name"].string(), "_", meta["namespace"].string(), "(", meta["uid"].string(), ")"});
}

std::string unsupported_feature(json::Node pod) {
  if (!pod["spec"]["securityContext"]["windowsOptions"]) return {};
  return "this node agent does not support windowsOptions";
}

}  // namespace coracle::node
