// SPDX-License-Identifier: GPL-2.0-or-later
// Checks changes of the Pod ranges that were added to cluster-cidr: network/api/added_pod_ranges.h.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// For writes of a ServiceCIDR. A new range must be unused, and a Node must not lose its range.
Result<> admit_pod_ranges(Parts& parts, Request& request);

// The ServiceCIDR "kubernetes" would be created again without the ranges.
Result<> admit_service_cidr_delete(Parts& parts, Request& request);

}  // namespace coracle::apiserver
