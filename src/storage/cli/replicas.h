// SPDX-License-Identifier: GPL-2.0-or-later
// What the volume commands do to the record of a replicated claim.
#pragma once

#include "config/config.h"
#include "storage/cli/claim.h"

namespace coracle::cli {

// A target without a replica gets one in place of the unused one. If the claim is unavailable,
// --force makes the target's outdated replica the current one.
Result<> move_replica(VolumeApi& api, Claim& claim, const Config& config);
// With --force, an unavailable claim gets two new replicas. It waits until a node can serve it.
Result<> prepare_replicas_for_import(VolumeApi& api, Claim& claim, const Config& config);

}  // namespace coracle::cli
