// SPDX-License-Identifier: GPL-2.0-or-later
// One reading of the node and its running Pods. It points into the agent's records, and is valid
// only within the call that made it.
#pragma once

#include <string>
#include <vector>

#include "node/api/cgroup_limits.h"
#include "node/evictor.h"
#include "nodeapi/stats/kernel_stats.h"

namespace coracle::nodeapi {

struct ContainerSample {
  const node::ContainerState* state = nullptr;
  std::string cgroup;
  node::CgroupLimits limits;
  CgroupStats stats;
};

struct PodSample {
  const node::PodRecord* record = nullptr;
  std::string cgroup;
  CgroupStats stats;
  std::vector<InterfaceStats> interfaces = {};  // none in the host's network
  std::vector<ContainerSample> containers = {};
};

struct NodeSample {
  Wall at;
  CgroupStats stats;
  std::vector<InterfaceStats> interfaces;  // without the host ends of the Pods' links
  std::vector<PodSample> pods = {};
};

NodeSample sample_node(const node::NodeContext& around, const node::PodActors& pods);

}  // namespace coracle::nodeapi
