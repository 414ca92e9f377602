// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the CPU and memory usage of the node, and that of its containers from their control groups.
#pragma once

#include "node/api/record.h"
#include "node/api/usage.h"
#include "node/host/node_context.h"
#include "node/pod/pod_table.h"

namespace coracle::node {

class UsageReader {
 public:
  UsageReader(const NodeContext& node, const PodTable& pods) : node_(node), pods_(pods) {}
  api::NodeUsage read();

 private:
  api::PodUsage pod_usage(const PodRecord& record, Wall now);

  const NodeContext& node_;
  const PodTable& pods_;
  CpuMeter meter_;
};

}  // namespace coracle::node
