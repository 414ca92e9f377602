// SPDX-License-Identifier: GPL-2.0-or-later
// The option `memory-budget`, and its default from the memory that the daemon may use.
#pragma once

#include <cstddef>

#include "config/config.h"

namespace coracle {

Result<size_t> memory_budget_bytes(const Config& config, port::Disk& disk);

}  // namespace coracle
