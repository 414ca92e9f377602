// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/resize.h"

#include <utility>

#include "api/pod/allocated.h"
#include "api/pod/pod_amounts.h"
#include "base/bytes.h"
#include "node/api/decide.h"
#include "node/api/resize_room.h"

namespace coracle::node {

namespace {

constexpr Duration kAgainAfter = seconds(10);
constexpr std::string_view kInProgress = "PodResizeInProgress";

// A container without a limit has that of its Pod.
json::Node effective_limit(json::Node resources, json::Node pod_resources, std::string_view name) {
  const json::Node own = resources["limits"][name];
  return own ? own : pod_resources["limits"][name];
}

// Whether the change of one resource wants the container started anew.
bool wants_restart(json::Node container, json::Node pod, json::Node before, json::Node pod_before) {
  const json::Node now = container["resources"];
  for (const json::Node policy : container["resizePolicy"]) {
    if (policy["restartPolicy"].string() != "RestartContainer") continue;
    const std::string_view name = policy["resourceName"].string();
    if (!json::equal(now["requests"][name], before["requests"][name]) ||
        !json::equal(effective_limit(now, pod["spec"]["resources"], name),
                     effective_limit(before, pod_before, name)))
      return true;
  }
  return false;
}

// Of a container or of the Pod's spec. An empty text leaves them as they are.
void replace_resources(json::Node owner, const std::string& text) {
  if (text.empty()) return;
  json::Tree tree;
  if (const Result<json::Node> resources = tree.parse(text)) owner.set("resources", *resources);
}

}  // namespace

std::string resources_text(json::Node container) {
  const json::Node resources = container["resources"];
  return resources.first() ? json::write(resources) : "{}";
}

std::string pod_resources_text(json::Node pod) {
  return api::has_pod_resources(pod["spec"]) ? resources_text(pod["spec"]) : std::string();
}

// A container that starts while a resize waits must not give the Pod what was refused to it.
json::Node PodResizer::with_resources_in_force(json::Node pod, json::Tree& tree) {
  if (record_.resize.type.empty()) {
    record_.resources = pod_resources_text(pod);
    return pod;
  }
  if (record_.resize.type == kInProgress) return pod;
  const json::Node copy = tree.make_root(pod);
  const std::vector<ContainerSpec> specs = containers_of(copy);
  for (size_t i = 0; i < specs.size(); ++i)
    replace_resources(specs[i].node, record_.containers[i].resources);
  if (record_.resources.empty()) copy["spec"].remove("resources");
  replace_resources(copy["spec"], record_.resources);
  return copy;
}

// A container that has ended for good keeps the values of its last run, and does not count.
bool PodResizer::is_resized(json::Node pod) {
  const std::vector<ContainerSpec> specs = containers_of(pod);
  bool differs = false;
  bool has_started = false;
  for (size_t i = 0; i < specs.size(); ++i) {
    ContainerState& state = record_.containers[i];
    has_started = has_started || state.alive() || state.ended;
    if (specs[i].ephemeral ||
        !(state.alive() || (state.ended && will_restart(pod, specs[i], state))))
      continue;
    const std::string wanted = resources_text(specs[i].node);
    if (state.resources.empty()) state.resources = wanted;  // started by an older daemon
    differs = differs || state.resources != wanted;
  }
  return differs || (has_started && record_.resources != pod_resources_text(pod));
}

void PodResizer::resize(json::Node pod) {
  record_.resize = {};
  const int64_t generation = pod["metadata"]["generation"].integer();
  if (record_.phase != Phase::kRunning || !pod ||
      (generation > 0 && generation == resized_generation_))
    return;
  if (is_resized(pod)) {
    json::Tree tree;
    record_.resize.type = api::kResizePending;
    record_.resize = room_for_resize(node_.client.state(), pod, with_resources_in_force(pod, tree),
                                     context_.place());
    if (!record_.resize.type.empty()) return context_.wake(context_.now() + kAgainAfter);
    const std::vector<ContainerSpec> specs = containers_of(pod);
    for (size_t i = 0; i < specs.size(); ++i)
      resize_container(record_.containers[i], specs[i], pod);
    if (!record_.resize.type.empty()) return context_.wake(context_.now() + kAgainAfter);
  }
  const Result<> done =
      node_.cgroups.configure_pod(record_.uid, pod, context_.place().memory_bytes);
  if (!done && !record_.resources.empty() && record_.resources != pod_resources_text(pod)) {
    record_.resize = {kInProgress, "Error", done.error().message};
    return context_.wake(context_.now() + kAgainAfter);
  }
  record_.resources = pod_resources_text(pod);
  resized_generation_ = generation;
}

void PodResizer::resize_container(ContainerState& state,
                                  const ContainerSpec& container,
                                  json::Node pod) {
  const std::string wanted = resources_text(container.node);
  if (!state.alive()) {
    if (state.ended) state.resources = wanted;
    return;
  }
  const std::string of_pod = state.pod_resources.value_or(record_.resources);
  if (state.resources == wanted && of_pod == pod_resources_text(pod)) return;
  if (state.run == RunState::kStarting || !state.kill_reason.empty()) {
    record_.resize = {kInProgress, {}, {}};
    return;
  }
  json::Tree tree;
  const Result<json::Node> before = tree.parse(state.resources);
  json::Tree pod_tree;
  const Result<json::Node> pod_before = pod_tree.parse(of_pod);
  if (before &&
      wants_restart(container.node, pod, *before, pod_before ? *pod_before : json::Node())) {
    state.kill_reason = join({"Container ", state.name, " resize requires restart"});
    record_.resize = {kInProgress, {}, {}};
    return context_.schedule();
  }
  const std::string path = node_.cgroups.container_path(record_.uid, state.id());
  node_.cgroups.lift_pod_limits(record_.uid);
  const Result<> done = node_.cgroups.limit(path, container_limits(pod, container.node));
  if (!done) {
    record_.resize = {kInProgress, "Error", done.error().message};
    json::Tree old;  // the Pod must not stay without limits
    const json::Node copy = old.make_root(pod);
    replace_resources(copy["spec"], record_.resources);
    if (!record_.resources.empty())
      static_cast<void>(
          node_.cgroups.configure_pod(record_.uid, copy, context_.place().memory_bytes));
    return;
  }
  state.pod_resources = pod_resources_text(pod);
  if (std::exchange(state.resources, wanted) != wanted)
    context_.event("ResizeCompleted", join({"Pod resize completed: ", wanted}), state.name);
}

}  // namespace coracle::node
