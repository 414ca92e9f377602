// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the CPU and memory usage of the node, and that of its containers from their control groups.
#pragma once

#include "node/api/usage.h"
#include "node/surroundings.h"

namespace coracle::node {

class UsageReader {
 public:
  explicit UsageReader(const Surroundings& node) : node_(node) {}
  api::NodeUsage read();

 private:
  api::PodUsage pod_usage(const PodRecord& record, Wall now);

  const Surroundings& node_;
  CpuMeter meter_;
};

}  // namespace coracle::node
