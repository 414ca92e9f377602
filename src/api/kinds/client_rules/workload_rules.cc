// SPDX-License-Identifier: GPL-2.0-or-later
// Client rules for Pods, their controllers and autoscalers (kubernetes pkg/apis/*/validation).
#include <set>

#include "api/kinds/batch/job_spec.h"
#include "api/kinds/checks.h"
#include "api/kinds/client_rules/members.h"
#include "api/kinds/core/pod_template.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void check_pod_spec_names(const Members& spec) {
  spec.check("runtimeClassName|priorityClassName", check_subdomain_name);
}

void check_divisor(const Members& selector) {
  const std::string_view divisor = selector["divisor"].string("0");
  if (divisor == "0") return;
  if (selector["resource"].string().ends_with(".cpu")) {
    if (!is_one_of(divisor, "1m|1"))
      selector.invalid("divisor",
                       "only divisor's values 1m and 1 are supported with the cpu resource");
  } else if (!is_one_of(divisor, "1|1k|1M|1G|1T|1P|1E|1Ki|1Mi|1Gi|1Ti|1Pi|1Ei")) {
    selector.invalid("divisor",
                     "only divisor's values 1, 1k, 1M, 1G, 1T, 1P, 1E, 1Ki, 1Mi, 1Gi, 1Ti, 1Pi, "
                     "1Ei are supported with this resource");
  }
}

// Preferred terms may have any value.
void check_required_terms(const Members& selector) {
  size_t index = 0;
  for (const json::Node each : selector["nodeSelectorTerms"]) {
    const Members term = selector.item_of("nodeSelectorTerms", index++, each);
    size_t position = 0;
    for (const json::Node requirement : each["matchExpressions"])
      term.item_of("matchExpressions", position++, requirement).check("values", check_label_value);
  }
}

void check_pod_status_fields(const Members& status) {
  status.check("nominatedNodeName", check_subdomain_name);
  status.check("observedGeneration", not_negative);
  status.check("podIP", [](json::Node ip, std::string_view path, Errors& errors) {
    check_ip(ip, path, errors);
  });
  const json::Node first = status["hostIPs"].first();
  if (first && first["ip"].string() != status["hostIP"].string())
    status.item_of("hostIPs", 0, first).invalid("ip", "must be equal to `hostIP`");
}

void check_claim_statuses(const Members& pod) {
  if (!pod["status"]["resourceClaimStatuses"]) return;
  std::set<std::string_view> names;
  for (const json::Node claim : pod["spec"]["resourceClaims"])
    names.insert(claim["name"].string());
  size_t index = 0;
  for (const json::Node each : pod["status"]["resourceClaimStatuses"]) {
    const Members status = pod.item_of("status.resourceClaimStatuses", index++, each);
    if (!names.contains(each["name"].string()))
      status.invalid("name", "must match the name of an entry in `spec.resourceClaims`");
    status.check("resourceClaimName", check_subdomain_name);
  }
}

void check_status_against_spec(const Members& pod) {
  const json::Node quality = pod["status"]["qosClass"];
  if (quality && quality.string() != quality_of_service(pod["spec"]))
    pod.below("status").invalid("qosClass", "field is immutable");
  check_claim_statuses(pod);
}

void check_job_indexes(const Members& job) {
  const Members status = job.below("status");
  const json::Node spec = job["spec"];
  if (status["failedIndexes"] && !spec["backoffLimitPerIndex"])
    status.invalid("failedIndexes",
                   "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
  if (says_something(status["completedIndexes"]) && spec["completionMode"].string() != "Indexed")
    status.invalid("completedIndexes", "cannot set non-empty completedIndexes when non-indexed");
  // Without an upper bound: an Indexed Job may be scaled down.
  for (const std::string_view name : {"completedIndexes", "failedIndexes"}) {
    if (!count_indexes(status[name].string(), INT32_MAX))
      status.invalid(name, "must be increasing indexes, such as \"0,2-4\"");
  }
}

void check_scale_target(const Members& spec) {
  const Members target = spec.below("scaleTargetRef");
  const bool has_group = target["apiVersion"].string().find('/') != std::string_view::npos;
  if (!has_group && target["kind"].string() != "ReplicationController")
    target.invalid("apiVersion", "apiVersion must specify API group");
}

constexpr TypeRule kWorkloadRules[] = {
    {"PodSpec", check_pod_spec_names},
    {"EphemeralContainer",
     [](const Members& of) { of.forbid("lifecycle", "cannot be set for an Ephemeral Container"); }},
    {"GRPCAction", [](const Members& of) { of.require("port"); }},
    {"ResourceFieldSelector", check_divisor},
    {"SeccompProfile",
     [](const Members& of) {
       if (of["localhostProfile"] && of["type"].string() != "Localhost")
         of.invalid("localhostProfile", "can only be set when seccomp type is Localhost");
     }},
    {"NodeSelector", check_required_terms},
    {"PodAffinityTerm", [](const Members& of) { of.check("namespaces", check_label_name); }},
    {"WeightedPodAffinityTerm", [](const Members& of) { of.require("podAffinityTerm"); }},
    {"Pod", check_status_against_spec},
    {"PodStatus", check_pod_status_fields},
    {"PodCondition",
     [](const Members& of) {
       of.require("type");
       of.check("type", check_qualified_name);
       of.check("observedGeneration", not_negative);
     }},
    {"LinuxContainerUser",
     [](const Members& of) { of.check("uid|gid|supplementalGroups", is_user_id); }},
    {"ResourceStatus",
     [](const Members& of) {
       of.require("name");
       if (!of["name"].string().starts_with("claim:")) of.check("name", check_qualified_name);
     }},
    {"ResourceHealth",
     [](const Members& of) {
       of.require("health");
       of.one_of("health", "Healthy|Unhealthy|Unknown");
     }},
    {"DeploymentStatus", [](const Members& of) { of.check("collisionCount", not_negative); }},
    {"StatefulSetSpec",
     [](const Members& of) {
       if (says_something(of["serviceName"])) of.check("serviceName", check_label_name);
     }},
    {"Job", check_job_indexes},
    {"JobSpec", [](const Members& of) { of.check("managedBy", check_prefixed_path); }},
    {"PodFailurePolicyRule", [](const Members& of) { of.require("action"); }},
    {"PodFailurePolicyOnExitCodesRequirement", [](const Members& of) { of.require("operator"); }},
    {"PodFailurePolicyOnPodConditionsPattern",
     [](const Members& of) {
       of.require("type");
       of.check("type", check_qualified_name);
     }},
    {"HorizontalPodAutoscalerSpec", check_scale_target},
    {"ContainerResourceMetricSource",
     [](const Members& of) {
       of.check("container", check_label_name);
       of.check("name", check_qualified_name);
     }},
    {"MetricIdentifier", [](const Members& of) { of.check("name", check_path_segment); }},
};

}  // namespace

std::span<const TypeRule> workload_rules() {
  return kWorkloadRules;
}

}  // namespace coracle::api
