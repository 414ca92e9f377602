// SPDX-License-Identifier: GPL-2.0-or-later
// A Pod that is created with a nodeName passes no scheduler, and its node knows only its own Pods.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// Refuses such a Pod if one on another node holds its static address.
Result<> admit_static_addresses(Parts& parts, Request& request);

}  // namespace coracle::apiserver
