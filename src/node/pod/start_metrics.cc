// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/start_metrics.h"

#include "base/metrics.h"

namespace coracle::node {

namespace {

constinit metrics::Family started_containers({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                              "kubelet_started_containers_total",
                                              "Started containers.", "container_type"});
constinit metrics::Family terminated_containers({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                                 "kubelet_terminated_containers_total",
                                                 "Containers that have ended.",
                                                 "container_type,exit_code,reason"});
constinit metrics::Family pod_start_durations(
    {metrics::Endpoint::kNode,
     metrics::Type::kHistogram,
     "kubelet_pod_start_duration_seconds",
     "Time from the node's first sight of a Pod until all its containers have started.",
     {},
     metrics::kSlowBounds});

std::string_view container_type(const ContainerSpec& spec) {
  return spec.ephemeral ? "ephemeral_container" : spec.init ? "init_container" : "container";
}

}  // namespace

void count_container_end(const ContainerSpec& spec, const Termination& end) {
  terminated_containers.add({container_type(spec), std::to_string(end.exit_code), end.reason});
}

void count_container_start(const PodRecord& record,
                           std::span<const ContainerSpec> specs,
                           size_t index,
                           Mono now) {
  if (index >= specs.size()) return;
  const ContainerSpec& spec = specs[index];
  started_containers.add({container_type(spec)});
  if (spec.ephemeral || record.containers[index].attempt > 0) return;
  for (const ContainerState& other : record.containers) {
    if (!other.running_since && !other.ended && !other.before) return;
  }
  pod_start_durations.observe({}, now - record.started_mono);
}

}  // namespace coracle::node
