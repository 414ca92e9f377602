// SPDX-License-Identifier: GPL-2.0-or-later
// IPv4, IPv6 or both: what a Service asks for, and what the cluster can give (kubernetes
// pkg/registry/core/service/storage/alloc.go, initIPFamilyFields).
#pragma once

#include "api/schema/errors.h"
#include "base/ip.h"
#include "json/tree.h"

namespace coracle::apiserver {

// Settles ipFamilyPolicy and ipFamilies of a Service that passed validation, and drops the second
// clusterIP if it is not wanted any more. `old` may be a null Node.
void settle_families(json::Node service,
                     json::Node old,
                     const Networks& ranges,
                     api::Errors& errors);

}  // namespace coracle::apiserver
