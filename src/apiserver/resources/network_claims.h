// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps Pod ranges and pool addresses unique, whoever writes them.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// A write that sets a Node's podCIDRs claims them. It is refused with the cause
// api::kRangeTaken if they overlap those of another Node.
Result<> claim_pod_networks(Parts& parts, Request& request);

// A Service's status cannot gain an address that another Service has from the pool.
Result<> claim_pool_addresses(Parts& parts, Request& request);

}  // namespace coracle::apiserver
