// SPDX-License-Identifier: GPL-2.0-or-later
// The kubelet API's /metrics, which also has what the Service proxy and DNS have counted, and
// /metrics/probes.
#pragma once

#include <string>

#include "nodeapi/stats/storage_stats.h"

namespace coracle::nodeapi {

std::string kubelet_metrics(const node::Agent& agent, const StorageStats& claims);
std::string probe_metrics(const node::PodActors& pods);

}  // namespace coracle::nodeapi
