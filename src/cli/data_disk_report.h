// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "base/result.h"
#include "config/config.h"

namespace coracle::cli {

// Prints a warning with a remedy if the data disk is full, read-only or failing, whether or not a
// daemon runs. Fails if the disk hangs, since any other look at it would hang too. Call it before
// a Machine exists.
Result<> report_data_disk(const Config& config);

}  // namespace coracle::cli
