// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/allocated.h"

#include "api/conditions.h"
#include "api/quantity.h"

namespace coracle::api {

namespace {

void count_given(json::Node wanted, json::Node given, bool as_is) {
  for (const json::Node amount : given) {
    if (as_is || compare_quantities(amount.string(), wanted[amount.key()].string("0")) > 0)
      wanted.set(amount.key(), amount);
  }
}

void count_containers(json::Node containers, json::Node statuses, bool as_is) {
  for (const json::Node container : containers) {
    for (const json::Node status : statuses) {
      if (status["name"].string() != container["name"].string()) continue;
      count_given(container["resources"]["requests"], status["allocatedResources"], as_is);
      count_given(container["resources"]["limits"], status["resources"]["limits"], as_is);
    }
  }
}

}  // namespace

json::Node as_allocated(json::Node pod, Deferred deferred, json::Tree& tree) {
  const json::Node pending = find_condition(pod["status"], kResizePending);
  if (!pending) return pod;
  // What was said of an earlier resize says nothing of this one.
  const int64_t generation = pod["metadata"]["generation"].integer();
  const bool is_impossible = pending["reason"].string() == "Infeasible" &&
                             pending["observedGeneration"].integer(generation) >= generation;
  const bool as_is = deferred == Deferred::kWaits || is_impossible;
  const json::Node counted = tree.make_root(pod);
  const json::Node spec = counted["spec"];
  const json::Node status = pod["status"];
  count_containers(spec["containers"], status["containerStatuses"], as_is);
  count_containers(spec["initContainers"], status["initContainerStatuses"], as_is);
  count_given(spec["resources"]["requests"], status["resources"]["requests"], as_is);
  count_given(spec["resources"]["limits"], status["resources"]["limits"], as_is);
  return counted;
}

}  // namespace coracle::api
