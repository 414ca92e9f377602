// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle start`, `coracle server` and `coracle agent`, up to the point where the daemon runs.
#pragma once

#include <string_view>

#include "cli/cli.h"

namespace coracle::cli {

// Sets config.node_name to the name that the daemon on this device has.
Result<> resolve_node_name(Config& config);

// An error is also left in the run directory, for `coracle status`.
Result<int> start_daemon(std::string_view command, Config config, const Daemon& daemon);

// For all other commands: prints what was wrong with the configuration. `check` fails instead.
Result<> report_configuration(std::string_view command, const Config& config);

// For `coracle check`: fails with the first option that a start would refuse or ignore.
Result<> check_start(Config config, const Daemon& daemon);

}  // namespace coracle::cli
