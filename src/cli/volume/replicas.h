// SPDX-License-Identifier: GPL-2.0-or-later
// What the volume commands do to the record of a replicated claim that has no usable replica.
#pragma once

#include "cli/volume/claim.h"
#include "config/config.h"

namespace coracle::cli {

// `move --force`: makes the replica on that node the current one, and gives up the other.
Result<> force_replica(VolumeApi& api, Claim& claim, const Config& config);
// With --force, an unavailable claim gets two new replicas. It waits until a node can serve it.
Result<> prepare_replicas_for_import(VolumeApi& api, Claim& claim, const Config& config);

}  // namespace coracle::cli
