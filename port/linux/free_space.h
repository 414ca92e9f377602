// SPDX-License-Identifier: GPL-2.0-or-later
// The free blocks of a file system still hold the files that were deleted or replaced.
#pragma once

#include <string>

#include "base/result.h"

namespace coracle::port_linux {

// Has the device forget them, as fstrim(8) does. Not every device and file system can.
Result<> discard_free_space(const std::string& directory);
// Fills the file system with zeros for a moment. This takes as long as writing the whole disk.
Result<> overwrite_free_space(const std::string& directory);

}  // namespace coracle::port_linux
