// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/pod/pod.h"

#include <set>

#include "api/kind.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/members.h"
#include "api/kinds/pod/pod_validation.h"
#include "api/meta.h"

namespace coracle::api {
namespace {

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

constexpr Field kPodFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kPodSpec).about("Desired behaviour of the Pod."),
    object("status", 3, kPodStatus).about("What the node agent last reported."),
};
constexpr Message kPodMessage =
    Message{"io.k8s.api.core.v1.Pod", kPodFields,
            "Pod is a group of containers that run on one node and share network and volumes."}
        .with_strict_rules(check_status_against_spec);

constexpr SelectableField kSelectable[] = {
    {"spec.nodeName", [](json::Node pod) { return std::string(pod["spec"]["nodeName"].string()); }},
    {"spec.restartPolicy",
     [](json::Node pod) { return std::string(pod["spec"]["restartPolicy"].string()); }},
    {"spec.schedulerName",
     [](json::Node pod) { return std::string(pod["spec"]["schedulerName"].string()); }},
    {"spec.serviceAccountName",
     [](json::Node pod) { return std::string(pod["spec"]["serviceAccountName"].string()); }},
    {"spec.hostNetwork",
     [](json::Node pod) {
       return std::string(pod["spec"]["hostNetwork"].boolean() ? "true" : "false");
     }},
    {"status.phase", [](json::Node pod) { return std::string(pod["status"]["phase"].string()); }},
    {"status.podIP", [](json::Node pod) { return std::string(pod["status"]["podIP"].string()); }},
    {"status.podIPs", [](json::Node pod) { return pod_ips_text(pod); }},
    {"status.nominatedNodeName",
     [](json::Node pod) { return std::string(pod["status"]["nominatedNodeName"].string()); }},
};

void fill_defaults(json::Node pod) {
  default_pod(pod["spec"]);
}

void prepare(json::Node pod, json::Node old) {
  if (old) return;
  apply_app_armor_annotations(pod);
  pod.remove("status");
  const json::Node status = pod.object("status");
  status.set("phase", "Pending");
  status.set("qosClass", quality_of_service(pod["spec"]));
  if (pod["spec"]["schedulingGates"].size() == 0) return;
  const json::Node condition = status.array("conditions").append_object();
  condition.set("type", "PodScheduled");
  condition.set("observedGeneration", 1);  // as of all that begins
  condition.set("status", "False");
  condition.set("lastTransitionTime", pod["metadata"]["creationTimestamp"]);
  condition.set("reason", "SchedulingGated");
  condition.set("message", "Scheduling is blocked due to non-empty scheduling gates");
}

void validate_status(json::Node pod, json::Node, Errors& errors) {
  check_status_ips(pod["status"], "podIPs", errors);
  check_status_ips(pod["status"], "hostIPs", errors);
}

void warn(json::Node pod, std::string& out) {
  warn_of_name(pod, "the Pod's hostname", out);
  warn_of_pod(pod, {}, out);
}

}  // namespace

constinit const Kind kPod{.group = "",
                          .version = "v1",
                          .name = "Pod",
                          .plural = "pods",
                          .singular = "pod",
                          .short_names = "po",
                          .categories = "all",
                          .message = &kPodMessage,
                          .columns = kPodColumns,
                          .selectable = kSelectable,
                          .subresources = bit(Subresource::kStatus) | bit(Subresource::kLog) |
                                          bit(Subresource::kBinding) | bit(Subresource::kEviction) |
                                          bit(Subresource::kExec) | bit(Subresource::kAttach) |
                                          bit(Subresource::kPortForward) |
                                          bit(Subresource::kEphemeralContainers) |
                                          bit(Subresource::kResize),
                          .has_status = true,
                          .bumps_generation = true,
                          .fill_defaults = fill_defaults,
                          .prepare = prepare,
                          .validate = validate_pod,
                          .validate_update = validate_pod_update,
                          .validate_status = validate_status,
                          .warn = warn};

}  // namespace coracle::api
