// SPDX-License-Identifier: GPL-2.0-or-later
// How much memory the kernel lets this daemon use, and whether it has killed for lack of memory.
#pragma once

#include <cstdint>
#include <optional>

#include "port/disk.h"

namespace coracle::node {

// The RAM or the limit of the daemon's cgroup, whichever is less. UINT64_MAX if neither is known.
uint64_t daemon_memory_limit(port::Disk& disk);

// The processes that the OOM killer has ended since the boot, in any cgroup.
std::optional<uint64_t> count_oom_kills(port::Disk& disk);

}  // namespace coracle::node
