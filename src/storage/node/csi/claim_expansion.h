// SPDX-License-Identifier: GPL-2.0-or-later
// The node's part of growing a claim, after the driver's resizer has grown the volume.
#pragma once

#include <optional>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::node {

struct ClaimExpansion {
  api::ObjectRef claim;
  int64_t bytes = 0;
  api::Call completion;  // to submit when the node has expanded the volume
};

std::optional<ClaimExpansion> pending_expansion(const api::State& state,
                                                json::Node persistent_volume);

}  // namespace coracle::node
