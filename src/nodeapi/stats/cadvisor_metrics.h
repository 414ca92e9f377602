// SPDX-License-Identifier: GPL-2.0-or-later
// /metrics/cadvisor, with the names and labels that a kubelet over containerd has: the node is
// id="/", a Pod has no `container`, and only these two have network counters.
#pragma once

#include <string>

#include "node/host/machine.h"
#include "nodeapi/stats/node_sample.h"

namespace coracle::nodeapi {

std::string cadvisor_metrics(const NodeSample& sample, const node::Machine& machine);

}  // namespace coracle::nodeapi
