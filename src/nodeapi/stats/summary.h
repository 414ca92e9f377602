// SPDX-License-Identifier: GPL-2.0-or-later
// /stats/summary in full, as kubernetes/kubelet pkg/apis/stats/v1alpha1 defines it.
#pragma once

#include <string>

#include "node/api/usage.h"
#include "nodeapi/stats/node_sample.h"
#include "nodeapi/stats/storage_stats.h"

namespace coracle::nodeapi {

struct SummarySources {
  const node::NodeContext& around;
  const node::NodeHealth& health;
  const NodeSample& sample;
  const StorageStats& storage;
  node::CpuMeter& meter;
};

std::string full_summary(const SummarySources& sources);

}  // namespace coracle::nodeapi
