// SPDX-License-Identifier: GPL-2.0-or-later
// The one list of what a start refuses in its options. `coracle check` runs it too.
#pragma once

#include "config/config.h"

namespace coracle::daemon {

// It changes nothing on the device, and needs no network.
Result<> check_options(const Config& config);

// check_options(), and the addresses and ranges, which a start checks once it has a network and
// knows the ranges of its cluster.
Result<> check_configuration(const Config& config);

}  // namespace coracle::daemon
