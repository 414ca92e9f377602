// SPDX-License-Identifier: GPL-2.0-or-later
// What the kinds that keep Pods running have in common: replicas, a selector and a Pod template.
#pragma once

#include <string>
#include <string_view>

#include "api/schema/errors.h"
#include "api/schema/schema.h"
#include "json/tree.h"

namespace coracle::api {

// Of the conditions of ReplicaSet, DaemonSet, StatefulSet and ReplicationController: upstream names
// the message after each kind, the fields are the same.
inline constexpr Field kWorkloadConditionFields[] = {
    text("type", 1).listed().about("Type of the condition."),
    text("status", 2).listed().about("True, False or Unknown."),
    time("lastTransitionTime", 3).about("When the status last changed."),
    text("reason", 4).about("Machine-readable reason of the last change."),
    text("message", 5).about("Human-readable details."),
};

// How upstream names the kind in its messages.
struct WorkloadName {
  std::string_view of_selector = "deployment";
  std::string_view of_deadline = "ReplicaSet";
};
void validate_workload(json::Node object, Errors& errors, WorkloadName name = {});
void keep_selector(json::Node object, json::Node old, Errors& errors);  // it never changes
// Labels of the template that the selector does not match (spec.template.metadata.labels).
void check_template_labels(json::Node spec, Errors& errors);
void validate_workload_status(json::Node object, json::Node old, Errors& errors);
void warn_of_template(json::Node object, std::string& out);

}  // namespace coracle::api
