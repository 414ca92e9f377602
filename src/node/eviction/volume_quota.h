// SPDX-License-Identifier: GPL-2.0-or-later
// Local-path volumes that may hold no more than their capacity (api::kQuota). They are counted as
// an emptyDir with a sizeLimit is, which asks nothing of the file system and lets a pod write too
// much until the next count: then it is evicted, and no writer starts until there is room again.
#pragma once

#include <string>
#include <vector>

#include "api/client.h"
#include "node/eviction/footprint.h"

namespace coracle::node {

bool is_limited_by_quota(json::Node pod, json::Node volume, json::Node persistent_volume);
// Such volumes that a container of the pod can write to.
std::vector<FootprintPart> quota_parts(const NodeContext& around, json::Node pod);
// Which of them holds too much, as a sentence; empty: none.
std::string quota_excess(const api::State& state, json::Node pod, const Footprint& footprint);

}  // namespace coracle::node
