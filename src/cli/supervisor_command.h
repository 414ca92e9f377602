// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "cli/cli.h"

namespace coracle::cli {

Result<int> run_supervisor(const Arguments& arguments);

// Pods keep running. A daemon that hangs is killed. False if neither process was there.
Result<bool> stop_daemon_and_supervisor(const Config& config);

}  // namespace coracle::cli
