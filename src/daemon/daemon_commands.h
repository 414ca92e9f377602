// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle server` and `coracle agent`.
#pragma once

#include "base/result.h"
#include "config/config.h"

namespace coracle::daemon {

// Returns the exit code when the daemon has stopped.
Result<int> run_daemon(const Config& config);

}  // namespace coracle::daemon
