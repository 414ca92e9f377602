// SPDX-License-Identifier: GPL-2.0-or-later
// What controllers ask of a Pod (upstream pkg/api/v1/pod/util.go,
// pkg/controller/controller_utils.go).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/conditions.h"
#include "api/pod/pod_phase.h"
#include "base/time.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "json/tree.h"

namespace coracle::controllers {

using api::has_ended;
bool is_active(json::Node pod);  // has not ended and is not being deleted
bool is_ready(json::Node pod);   // condition Ready is True
// How long a ready pod must stay so to be available, which it is when nothing is left of that.
Duration until_available(const Now& now, const Parsed& pod, int64_t min_ready_seconds);
// By the leader's own watch or by the Pod's timestamp, which clients use and which is up to a
// second earlier.
bool may_be_available(const Now& now, const Parsed& pod, int64_t min_ready_seconds);
// Ready for at least min_ready_seconds.
bool is_available(const Now& now, const Parsed& pod, int64_t min_ready_seconds);

using api::ConditionValue;
using api::find_condition;
using api::set_condition;

// A pod of `owner` from a template: its metadata and spec, the controller reference, no name yet.
json::Node new_pod(json::Tree& tree, const api::Object& owner, json::Node model);
// Creates `object`, which says its own kind and name.
api::Call create_call(const api::Kind& kind, json::Node object);
// Ends a pod that nobody else will: with condition DisruptionTarget, then at once.
void disrupt(const Now& now, const Parsed& pod, const ConditionValue& why, api::Plan& plan);

// How long a pod that failed is left there before it makes room for the next one at its place (a
// node, or a name): twice as long after every failure. What a node refuses it will refuse again,
// and it has no flash to waste then. Nothing: now is the time, which counts as a failure.
Duration rest_after_failure(const Now& now,
                            const Parsed& owner,
                            const Parsed& pod,
                            std::string_view place);

// Pods a node has of the same family: a ReplicaSet and those with the same controller.
using Crowding = std::map<std::string, int64_t, std::less<>>;

// Orders pods so that those to delete first come first (upstream ActivePodsWithRanks): unassigned,
// pending, not ready, cheap to delete, on a crowded node, ready recently, restarted often, young.
// Ages count by their order of magnitude; within one, the uid decides.
void rank_for_deletion(std::vector<const Parsed*>& pods, const Crowding& crowding, Wall now);

// Deployments and ReplicaSets: equal status and reason keep the old one, whatever the message; a
// new one goes to the end of the list. Only the conditions of Deployments know lastUpdateTime.
enum class UpdateTime : uint8_t { kAbsent, kKept };
void replace_condition(json::Node status, const ConditionValue& value, Wall now, UpdateTime time);
void remove_condition(json::Node status, std::string_view type);
// A count that is left out of the status when it is nothing.
void set_or_drop(json::Node status, std::string_view name, int64_t value);

}  // namespace coracle::controllers
