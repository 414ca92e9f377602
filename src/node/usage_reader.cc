// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/usage_reader.h"

#include <algorithm>

#include "node/pod/pod_actor.h"

namespace coracle::node {

api::NodeUsage UsageReader::read() {
  const Wall wall = node_.ports.clock.wall();
  const Mono now = node_.ports.clock.now();
  meter_.begin(now);
  api::NodeUsage usage;
  usage.name = node_.options.node_name;
  usage.at = wall;
  usage.window = meter_.window();
  usage.memory_available =
      static_cast<uint64_t>(std::max<int64_t>(memory_available(node_.ports.disk), 0));
  const auto total = static_cast<uint64_t>(std::max<int64_t>(node_.machine.memory_bytes, 0));
  usage.usage.memory_charge = total - std::min(usage.memory_available, total);
  usage.usage.memory_bytes = usage.usage.memory_charge;
  usage.usage.cpu_ns = cpu_time_ns(node_.ports.disk);
  usage.usage.nano_cores = meter_.rate("", usage.usage.cpu_ns, {now.ns});
  for (const auto& [uid, actor] : pods_.all()) {
    api::PodUsage pod = pod_usage(actor->record(), wall);
    if (!pod.containers.empty()) usage.pods.push_back(std::move(pod));
  }
  meter_.end();
  return usage;
}

api::PodUsage UsageReader::pod_usage(const PodRecord& record, Wall now) {
  api::PodUsage pod{record.ns, record.name, record.uid, record.started, {}};
  for (const ContainerState& state : record.containers) {
    if (state.run != RunState::kRunning) continue;
    const std::string path = node_.cgroups.container_path(record.uid, state.id());
    api::ContainerUsage each{state.name, state.started, node_.cgroups.usage(path)};
    each.usage.nano_cores = meter_.rate(path, each.usage.cpu_ns, now - state.started);
    pod.containers.push_back(std::move(each));
  }
  return pod;
}

}  // namespace coracle::node
