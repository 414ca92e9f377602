// SPDX-License-Identifier: GPL-2.0-or-later
// What every command uses: its arguments, the standard streams, and the files that a user names.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "config/config.h"
#include "control/table.h"
#include "port/disk.h"

namespace coracle::cli {

// Of a file that a person named: the daemon has another working directory.
Result<std::string> absolute_path(port::Disk& disk, const std::string& path);
void print(std::string_view text);        // standard output
void print_error(std::string_view text);  // standard error

}  // namespace coracle::cli
