// SPDX-License-Identifier: GPL-2.0-or-later
// Small ASCII files that people write, as editors on any system save them.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "port/disk.h"

namespace coracle {

// As text_lines() of base/text_lines.h gives them.
Result<std::vector<std::string>> read_text_lines(port::Disk& disk, const std::string& path);

}  // namespace coracle
