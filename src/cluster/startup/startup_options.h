// SPDX-License-Identifier: GPL-2.0-or-later
// What the options mean for the daemon on this device, given what its data directory holds.
#pragma once

#include <string_view>

#include "base/result.h"
#include "config/config.h"
#include "port/disk.h"

namespace coracle::cluster {

// Checks and completes the options of a feature.
using ResolveOptions = Result<> (*)(Config& config, port::Disk& disk);

// For `command`, which is start, server or agent. Sets `role`, takes `join` from `server` and
// `token` from `token-file`, and checks the options for joining.
//
// Whatever could make a new device create or join the wrong cluster is an error at its first start.
// Later it is added to Config::skipped: after a firmware roll-back the daemon must still come up.
Result<> resolve_startup_options(std::string_view command,
                                 Config& config,
                                 port::Disk& disk,
                                 ResolveOptions resolve_backups);

}  // namespace coracle::cluster
