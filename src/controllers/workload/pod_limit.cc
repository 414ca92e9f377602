// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/workload/pod_limit.h"

#include <algorithm>

#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/summary.h"
#include "json/extent.h"

namespace coracle::controllers {

size_t creatable_pods(
    const Now& now, const Parsed& owner, size_t existing, size_t missing, api::Plan& plan) {
  constexpr size_t kPodsInAnyCluster = 2048;
  constexpr size_t kPodsPerNode = 256;
  // A Pod weighs what it takes while it is created: its text with managedFields, and its tree.
  constexpr size_t kWeightPerValue = 64;
  constexpr size_t kWeightPerPlan = size_t{2} * 1024 * 1024;
  if (missing == 0) return 0;
  size_t weight = 1;
  for (const char* part : {"template", "volumeClaimTemplates"}) {
    if (const json::Node value = owner.node["spec"][part])
      weight += 2 * json::write(value).size() + kWeightPerValue * json::extent_of(value).nodes;
  }
  const size_t limit = std::max(kPodsInAnyCluster, kPodsPerNode * now.census.nodes().size());
  if (now.memory != nullptr && now.memory->used() > now.memory->limit() / 10 * 9) {
    plan.notes.push_back({owner.ref, true, "TooManyPods",
                          join({"No more Pods are created: the ", std::to_string(existing),
                                " that exist take the ", std::to_string(now.memory->limit() >> 20),
                                " MiB of a server's memory that one workload may use"})});
    look_again(plan, minutes(1));
    return 0;
  }
  if (existing < limit)
    return std::min({missing, limit - existing, std::max<size_t>(kWeightPerPlan / weight, 1)});
  plan.notes.push_back({owner.ref, true, "TooManyPods",
                        join({"No more Pods are created: the limit is ", std::to_string(limit),
                              " for a ", owner.ref->kind().name, " in a cluster of this size"})});
  return 0;
}

}  // namespace coracle::controllers
