// SPDX-License-Identifier: GPL-2.0-or-later
// Whether this node takes a pod (upstream pkg/kubelet/lifecycle/predicate.go): the scheduler looks,
// too, but a pod may name its node itself. A critical pod that lacks only resources preempts others
// (upstream pkg/kubelet/preemption).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/object.h"
#include "json/tree.h"

namespace coracle::node {

struct Refusal {
  std::string reason;  // empty: the pod may come
  std::string message;
  std::vector<std::string> victims = {};  // UIDs of the pods that must go if it comes
};

struct Neighbours {
  std::vector<api::ObjectRef> pods;  // that use the node
  int64_t pods_max = 0;
};

// `node`: as the API knows it; null for one that is not registered yet.
Refusal refusal(const api::Object& pod, json::Node node, const Neighbours& neighbours);

// For a Pod that Coracle's API server has not validated: the fields that it would have refused.
Refusal unsupported_fields(const api::Object& pod);

}  // namespace coracle::node
