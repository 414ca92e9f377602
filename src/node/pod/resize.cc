// SPDX-License-Identifier: GPL-2.0-or-later
// Changes of cpu and memory of running containers (pods/resize; upstream pkg/kubelet/allocation):
// made in their control groups, at once.
#include <algorithm>

#include "api/pod/allocated.h"
#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {

namespace {

constexpr Duration kAgainAfter = seconds(10);
constexpr std::string_view kInProgress = "PodResizeInProgress";

// Whether the change of one resource wants the container started anew.
bool wants_restart(json::Node container, json::Node before) {
  for (const json::Node policy : container["resizePolicy"]) {
    if (policy["restartPolicy"].string() != "RestartContainer") continue;
    const std::string_view name = policy["resourceName"].string();
    for (const std::string_view list : {"limits", "requests"}) {
      if (!json::equal(container["resources"][list][name], before[list][name])) return true;
    }
  }
  return false;
}

}  // namespace

std::string resources_text(json::Node container) {
  const json::Node resources = container["resources"];
  return resources.first() ? json::write(resources) : "{}";
}

// Why the node cannot give what the pod asks for now; empty: it can.
ResizeState PodActor::room_for(json::Node pod) const {
  const Place here = place();
  for (const std::string_view name : {"cpu", "memory"}) {
    const int64_t capacity = name == "cpu" ? here.cpu_millis : here.memory_bytes;
    const int64_t wanted = request_of(pod, name);
    const auto told = [&, name = name](std::string_view reason, std::string_view what,
                                       const std::string& used) {
      return ResizeState{api::kResizePending, reason,
                         join({"Node didn't have enough ", what, ": ", name,
                               ", requested: ", std::to_string(wanted), used,
                               ", capacity: ", std::to_string(capacity)})};
    };
    if (wanted > capacity) return told("Infeasible", "capacity", {});
    int64_t used = 0;
    api::for_each(around_.client.state(), api::kPod, {}, [&](const api::ObjectRef& object) {
      if (object->uid() == record_.uid) return;
      json::Tree tree;
      const json::Node other = object->parse(tree);
      const bool here_too = other["spec"]["nodeName"].string() == around_.options.node_name;
      json::Tree allocated;
      if (here_too && !api::has_ended(other))
        used += request_of(api::as_allocated(other, api::Deferred::kWaits, allocated), name);
    });
    if (used + wanted > capacity)
      return told("Deferred", "resource", join({", used: ", std::to_string(used)}));
  }
  return {};
}

void PodActor::resize(json::Node pod) {
  record_.resize = {};
  if (record_.phase != Phase::kRunning || !pod) return;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  bool asked = false;
  for (size_t i = 0; i < specs.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (state.run != RunState::kRunning || specs[i].ephemeral) continue;
    const std::string wanted = resources_text(specs[i].node);
    if (state.resources.empty()) state.resources = wanted;  // started by an older daemon
    if (state.resources == wanted) continue;
    if (!std::exchange(asked, true)) {
      record_.resize = room_for(pod);
      if (!record_.resize.type.empty()) return wake(around_.ports.clock.now() + kAgainAfter);
    }
    if (state.kill_reason.empty())
      resize_container(state, specs[i].node, wanted);
    else  // on its way to another start
      record_.resize = {kInProgress, {}, {}};
  }
  if (!record_.resize.type.empty()) return wake(around_.ports.clock.now() + kAgainAfter);
  around_.cgroups.configure_pod(
      record_.uid, pod, around_.machine.memory_bytes - around_.options.reserved_memory_bytes);
}

void PodActor::resize_container(ContainerState& state,
                                json::Node container,
                                const std::string& wanted) {
  json::Tree tree;
  const Result<json::Node> before = tree.parse(state.resources);
  if (before && wants_restart(container, *before)) {
    state.kill_reason = join({"Container ", state.name, " resize requires restart"});
    record_.resize = {kInProgress, {}, {}};
    return schedule();
  }
  const std::string path = around_.cgroups.container_path(record_.uid, state.id());
  around_.cgroups.lift_pod_limits(record_.uid);
  const Result<> done = around_.cgroups.limit(path, container["resources"]);
  if (!done) {
    record_.resize = {kInProgress, "Error", done.error().message};
    return;
  }
  state.resources = wanted;
  event("ResizeCompleted", join({"Pod resize completed: ", wanted}), state.name);
}

}  // namespace coracle::node
