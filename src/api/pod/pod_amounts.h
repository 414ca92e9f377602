// SPDX-License-Identifier: GPL-2.0-or-later
// What a Pod asks for as a whole: one rule for quota, scheduler and node, or a node would refuse
// what the scheduler found room for (upstream component-helpers resource.PodRequests).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// The most at any time: containers run together, init containers one after another, each beside
// the restartable ones before it. `read(container)` gives something with add() and raise_to().
template <class Read>
auto peak_of_containers(json::Node spec, Read read) {
  decltype(read(spec)) running;
  auto highest = running;
  for (const json::Node container : spec["initContainers"]) {
    auto step = read(container);
    step.add(running);
    if (container["restartPolicy"].string() == "Always") running = step;
    highest.raise_to(step);
  }
  for (const json::Node container : spec["containers"])
    running.add(read(container));
  running.raise_to(highest);
  return running;
}

// Whether spec.resources has a request or a limit.
bool has_pod_resources(json::Node spec);

// Of one resource, by the containers alone. The arguments are those of pod_amount().
int64_t containers_amount(json::Node spec,
                          std::string_view which,
                          std::string_view resource,
                          std::optional<int64_t> (*unit)(std::string_view));

// Of one resource: that of spec.resources or else the containers', and the overhead. `which`:
// "requests" or "limits"; `unit`: quantity_millis or quantity_value.
int64_t pod_amount(json::Node spec,
                   std::string_view which,
                   std::string_view resource,
                   std::optional<int64_t> (*unit)(std::string_view));

}  // namespace coracle::api
