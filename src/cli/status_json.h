// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle status -o json`.
#pragma once

#include "base/result.h"
#include "config/config.h"
#include "port/linux/machine.h"

namespace coracle::cli {

// Prints {server, scheduledBackup, members, nodes, pods}. The first three are null if no daemon
// runs on this machine. Without quorum the last two are null, and the result is an error.
Result<int> print_status_json(port_linux::Machine& machine, const Config& config);

}  // namespace coracle::cli
