// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/node_sample.h"

#include "network/api/links.h"

namespace coracle::nodeapi {

namespace {

node::CgroupLimits limits_in_force(const node::PodRecord& record,
                                   const node::ContainerState& state) {
  json::Tree tree;
  const Result<json::Node> resources = tree.parse(state.resources);
  const json::Node container = tree.detached_object();
  if (resources) container.set("resources", *resources);
  json::Tree pod_tree;
  const json::Node pod = tree.detached_object();
  if (!record.resources.empty() && pod_tree.parse(record.resources))
    pod.object("spec").set("resources", pod_tree.root());
  return node::container_limits(pod, container);
}

// Summed, since memory.stat is the most expensive file of a group.
CgroupStats memory_of(const std::vector<ContainerSample>& containers) {
  CgroupStats sum;
  for (const ContainerSample& container : containers) {
    for (const auto field :
         {&CgroupStats::memory, &CgroupStats::working_set, &CgroupStats::rss, &CgroupStats::swap,
          &CgroupStats::page_faults, &CgroupStats::major_page_faults})
      sum.*field += container.stats.*field;
  }
  return sum;
}

}  // namespace

NodeSample sample_node(const node::NodeContext& around, const node::PodActors& pods) {
  KernelStats kernel(around.ports.disk, around.options.cgroup_mount);
  NodeSample sample{around.ports.clock.wall(), kernel.machine(), kernel.interfaces("self")};
  const std::vector<std::string> pod_links = node::pod_link_prefixes(around.options.bridge);
  std::erase_if(sample.interfaces, [&](const InterfaceStats& each) {
    return node::has_any_prefix(each.name, pod_links) || each.name.starts_with("veth");
  });
  for (const auto& [uid, actor] : pods) {
    const node::PodRecord& record = actor->record();
    std::vector<ContainerSample> containers;
    for (const node::ContainerState& state : record.containers) {
      if (state.run != node::RunState::kRunning) continue;
      const std::string path = around.cgroups.container_path(uid, state.id());
      const node::CgroupLimits limits = limits_in_force(record, state);
      containers.push_back(
          {&state, path, limits, kernel.container(path, limits.cpu_limit_millis > 0)});
    }
    if (containers.empty()) continue;
    const std::string path = around.cgroups.pod_path(uid);
    PodSample pod{&record, path, memory_of(containers), {}, std::move(containers)};
    pod.stats.cpu = kernel.cpu_time(path);  // with that of containers that have ended
    if (const int64_t pid = record.ip ? actor->sandbox().network_pid() : 0; pid > 0)
      pod.interfaces = kernel.interfaces(std::to_string(pid));
    sample.pods.push_back(std::move(pod));
  }
  return sample;
}

}  // namespace coracle::nodeapi
