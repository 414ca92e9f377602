// SPDX-License-Identifier: GPL-2.0-or-later
// The commands of this feature, which cli/command_table.cc lists.
#pragma once

#include "cli/io/command_io.h"

namespace coracle::cli {

Result<int> run_network(const Arguments& arguments);

}  // namespace coracle::cli
