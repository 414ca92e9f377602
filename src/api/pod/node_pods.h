// SPDX-License-Identifier: GPL-2.0-or-later
// Any number of Pods can name one node, although it runs only a few. Work that must end within a
// turn leaves out the surplus.
#pragma once

#include <string_view>

#include "api/relations.h"

namespace coracle::api {

inline constexpr size_t kCrowdedNodePods = 2048;  // with up to 1,000 that have ended

inline bool is_crowded(const State& state, std::string_view node) {
  return count_related(state, related(Relation::kPodOnNode, {node}), kCrowdedNodePods) ==
         kCrowdedNodePods;
}

// All Pods of the node, but of a crowded one only those that may be running.
inline Related relevant_pods_on(const State& state, std::string_view node) {
  return related(is_crowded(state, node) ? Relation::kPlacedPod : Relation::kPodOnNode, {node});
}

}  // namespace coracle::api
