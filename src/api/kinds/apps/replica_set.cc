// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/apps/workload.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/meta.h"

namespace coracle::api {
namespace {

constexpr Message kReplicaSetCondition{
    "io.k8s.api.apps.v1.ReplicaSetCondition", kWorkloadConditionFields,
    "ReplicaSetCondition is one aspect of the state of a ReplicaSet."};

constexpr Field kReplicaSetStatusFields[] = {
    int32("replicas", 1)
        .listed()
        .otherwise("0")
        .about("Pods of the ReplicaSet that are not being deleted."),
    int32("fullyLabeledReplicas", 2).or_zero().about("Pods that carry all labels of the template."),
    int64("observedGeneration", 3)
        .or_zero()
        .about("Generation of the spec that this status is about."),
    int32("readyReplicas", 4).or_zero().about("Pods that are ready."),
    int32("availableReplicas", 5).or_zero().about("Pods that have been ready for minReadySeconds."),
    list("conditions", 6, kReplicaSetCondition)
        .keyed_by("type")
        .about("Aspects of the current state."),
    int32("terminatingReplicas", 7).about("Pods that are being deleted."),
};
constexpr Message kReplicaSetStatus{"io.k8s.api.apps.v1.ReplicaSetStatus", kReplicaSetStatusFields,
                                    "ReplicaSetStatus is the current state of a ReplicaSet."};

constexpr Field kReplicaSetSpecFields[] = {
    int32("replicas", 1).otherwise("1").must(not_negative).about("How many Pods are wanted."),
    object("selector", 2, kLabelSelector)
        .required()
        .about("Labels of the Pods that belong to the ReplicaSet; must match the template and "
               "never changes."),
    object("template", 3, kPodTemplateSpec).about("Pods are made from this template."),
    int32("minReadySeconds", 4)
        .or_zero()
        .must(not_negative)
        .about("Seconds that a new Pod must be ready before it counts as available."),
};
constexpr Message kReplicaSetSpec{"io.k8s.api.apps.v1.ReplicaSetSpec", kReplicaSetSpecFields,
                                  "ReplicaSetSpec is the desired behaviour of a ReplicaSet."};

constexpr Field kReplicaSetFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kReplicaSetSpec).about("Desired behaviour of the ReplicaSet."),
    object("status", 3, kReplicaSetStatus).about("Current state of the ReplicaSet."),
};
constexpr Message kReplicaSetMessage{"io.k8s.api.apps.v1.ReplicaSet", kReplicaSetFields,
                                     "ReplicaSet keeps a number of equal Pods running."};

constexpr Column kColumns[] = {
    {.name = "Desired",
     .cell = number_at<"spec.replicas">,
     .type = "integer",
     .description = "How many Pods are wanted."},
    {.name = "Current",
     .cell = number_at<"status.replicas">,
     .type = "integer",
     .description = "How many Pods there are."},
    {.name = "Ready",
     .cell = number_at<"status.readyReplicas">,
     .type = "integer",
     .description = "How many Pods are ready."},
    kAgeColumn,
    kTemplateContainersColumn,
    kTemplateImagesColumn,
    kLabelSelectorColumn,
};

constexpr SelectableField kSelectable[] = {
    {"status.replicas",
     [](json::Node set) { return std::to_string(set["status"]["replicas"].integer()); }},
};

void fill_defaults(json::Node set) {
  default_pod_template(set["spec"]["template"]);
}

void prepare(json::Node set, json::Node old) {
  if (old) return;
  set.remove("status");
  set.object("status").set("replicas", 0);
}

void validate(json::Node set, Errors& errors) {
  validate_workload(set, errors);
}

}  // namespace

constinit const Kind kReplicaSet{
    .group = "apps",
    .version = "v1",
    .name = "ReplicaSet",
    .plural = "replicasets",
    .singular = "replicaset",
    .short_names = "rs",
    .categories = "all",
    .message = &kReplicaSetMessage,
    .columns = kColumns,
    .selectable = kSelectable,
    .subresources = bit(Subresource::kStatus) | bit(Subresource::kScale),
    .scale = {"spec.replicas", "status.replicas", "spec.selector"},
    .has_status = true,
    .bumps_generation = true,
    .fill_defaults = fill_defaults,
    .prepare = prepare,
    .validate = validate,
    .validate_update = keep_selector,
    .validate_status = validate_workload_status,
    .warn = warn_of_template};

}  // namespace coracle::api
