// SPDX-License-Identifier: GPL-2.0-or-later
// A node holds its Pods, and what they refer to, in memory. These limits keep that small.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// Call it when the text to be stored is known. Like a check by a webhook, it does not see writes
// that are still under way.
Result<> admit_large_pod(const Parts& parts, const Request& request);

}  // namespace coracle::apiserver
