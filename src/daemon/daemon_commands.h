// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle server` and `coracle agent`.
#pragma once

#include "base/log.h"
#include "base/result.h"
#include "config/config.h"

namespace coracle::daemon {

// Returns the exit code when the daemon has stopped.
Result<int> run_daemon(const Config& config);

Result<Level> parse_log_level(const std::string& text);

}  // namespace coracle::daemon
