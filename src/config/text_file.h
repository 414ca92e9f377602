// SPDX-License-Identifier: GPL-2.0-or-later
// Small ASCII files that people write, as editors on any system save them.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "port/disk.h"

namespace coracle {

// The lines of a file in UTF-8 or UTF-16, without a byte order mark, surrounding white space, empty
// lines and lines that begin with '#'. Of UTF-16, characters beyond ASCII become '?'.
Result<std::vector<std::string>> read_text_lines(port::Disk& disk, const std::string& path);

}  // namespace coracle
