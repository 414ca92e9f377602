// SPDX-License-Identifier: GPL-2.0-or-later
// Memory that outlives the process: a small file in a tmpfs, mapped until the process ends.
#pragma once

#include <span>
#include <string>

#include "base/result.h"

namespace coracle::port_linux {

// A new file is zeroed. One on a disk is refused, since a store to it could block.
Result<std::span<char>> map_memory_file(const std::string& path, size_t bytes);

}  // namespace coracle::port_linux
