// SPDX-License-Identifier: GPL-2.0-or-later
// Finds segments of the log that are missing or cut short, before opening the log would create them
// again. Such a segment may have held the newest entries, and nothing else would show their loss.
#pragma once

#include "base/result.h"
#include "port/disk.h"
#include "store/applied.h"
#include "store/disk/log.h"

namespace coracle::store {

// For a store that has a state: its segments were complete before that was written.
Result<> check_segments(const LogOptions& log, const Applied& applied, port::Disk& disk);

}  // namespace coracle::store
