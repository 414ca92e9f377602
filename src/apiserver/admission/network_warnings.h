// SPDX-License-Identifier: GPL-2.0-or-later
// Warns the client of network annotations and definitions that will not work. They are stored all
// the same, as in a cluster with MetalLB or Multus.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<> warn_of_network_settings(Parts& parts, Request& request);

}  // namespace coracle::apiserver
