// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_probes.h"

#include "base/bytes.h"

namespace coracle::node {

void PodProbes::start(size_t index, json::Node pod) {
  const std::vector<ContainerSpec> specs = containers_of(pod);
  if (index >= specs.size()) return;
  ContainerState& state = record_.containers[index];
  const json::Node container = specs[index].node;
  if (!state.start_probed && container["startupProbe"])
    return start_probe(index, container, ProbeType::kStartup);
  state.start_probed = true;
  if (!container["readinessProbe"]) state.ready = true;
  if (container["readinessProbe"]) start_probe(index, container, ProbeType::kReadiness);
  if (container["livenessProbe"]) start_probe(index, container, ProbeType::kLiveness);
}

void PodProbes::start_probe(size_t index, json::Node container, ProbeType type) {
  ProbeListener& listener = *this;
  probes_.push_back(std::make_unique<Probe>(
      container, ProbePlace{sandbox_.attempt_place(index), type, context_.place().pod_ip()},
      listener));
  probes_.back()->set_paused(is_paused_);
}

void PodProbes::set_paused(bool is_paused) {
  is_paused_ = is_paused;
  for (const std::unique_ptr<Probe>& probe : probes_)
    probe->set_paused(is_paused);
}

// A container that was told to stop may still say that it takes no more requests.
void PodProbes::stop(size_t index) {
  const bool stopping = record_.containers[index].stopped_at.has_value();
  for (std::unique_ptr<Probe>& probe : probes_) {
    if (probe->container() != index) continue;
    if (stopping && probe->type() == ProbeType::kReadiness) continue;
    stopped_.push_back(std::move(probe));
  }
  std::erase(probes_, nullptr);
  if (!stopped_.empty()) context_.schedule();
}

// Until its probe says otherwise: a daemon that restarts must not take a pod out of its Services.
void PodProbes::take_readiness(json::Node status) {
  for (ContainerState& state : record_.containers) {
    if (!state.alive()) continue;
    for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
      for (const json::Node known : status[list]) {
        if (known["name"].string() == state.name) state.ready = known["ready"].boolean();
      }
    }
  }
}

void PodProbes::on_probe(size_t container, ProbeType type, bool healthy) {
  if (container >= record_.containers.size() || !context_.object) return;
  ContainerState& state = record_.containers[container];
  if (state.run != RunState::kRunning || (state.stopped_at && type != ProbeType::kReadiness))
    return;
  context_.schedule();
  const auto tree = context_.tree();
  const json::Node pod = tree->root;
  // The runtime cannot run a command meanwhile, which says nothing about the container.
  if (!healthy && (context_.health.disk_blocks_callers() || !sandbox_.runtime().is_connected()) &&
      !state.stopped_at && containers_of(pod)[container].node[probe_field(type)]["exec"]) {
    stop(container);
    start(container, pod);
  } else if (type == ProbeType::kReadiness) {
    state.ready = healthy;
  } else if (!healthy) {
    const std::string_view what = type == ProbeType::kLiveness ? "liveness" : "startup";
    state.kill_reason =
        join({"Container ", state.name, " failed ", what, " probe, will be restarted"});
    const json::Node spec = containers_of(pod)[container].node;
    const json::Node grace = spec[probe_field(type)]["terminationGracePeriodSeconds"];
    if (grace.is_integer()) state.kill_grace_s = grace.integer();
  } else if (type == ProbeType::kStartup) {
    stop(container);
    state.start_probed = true;
    start(container, pod);
  }
}

void PodProbes::on_probe_failure(size_t container, ProbeType type, std::string_view why) {
  if (container >= record_.containers.size()) return;
  context_.warn("Unhealthy", join({probe_name(type), " probe failed: ", why}),
                record_.containers[container].name);
}

void PodProbes::on_probe_warning(size_t container, ProbeType type, std::string_view why) {
  if (container >= record_.containers.size()) return;
  context_.warn("ProbeWarning", join({probe_name(type), " probe warning: ", why}),
                record_.containers[container].name);
}

}  // namespace coracle::node
