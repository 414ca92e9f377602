// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the controller that gives Nodes their Pod networks from giving one out twice.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// A write that sets a Node's podCIDRs claims them. The controller's write is refused if another
// Node has one of them. A node that names its own network is not refused, since its Pods already
// use it.
Result<> claim_pod_networks(Parts& parts, Request& request);

}  // namespace coracle::apiserver
