// SPDX-License-Identifier: GPL-2.0-or-later
// pods/NAME/proxy, services/NAME/proxy and nodes/NAME/proxy, with all that follows in the path.
// NAME may be SCHEME:NAME:PORT.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<Next> proxy(Parts& parts, Exchange& exchange);

}  // namespace coracle::apiserver
