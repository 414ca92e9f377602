// SPDX-License-Identifier: GPL-2.0-or-later
// Disruption budgets of evictions (upstream registry/core/pod/storage/eviction.go).
//
// A budget's status lags behind its Pods, so the healthy ones are counted here again. An eviction
// claims one of the disruptions that remain, which covers evictions that are not applied yet.
#pragma once

#include <vector>

#include "api/client.h"
#include "base/result.h"
#include "store/store.h"

namespace coracle::apiserver {

// 429 if the Pod's budget does not allow it now.
Result<> admit_eviction(const api::State& state,
                        const api::Object& pod,
                        std::vector<store::Claim>& claims);

}  // namespace coracle::apiserver
