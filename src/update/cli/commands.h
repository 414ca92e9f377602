// SPDX-License-Identifier: GPL-2.0-or-later
// The commands of this feature, which cli/command_table.cc lists.
#pragma once

#include "cli/io/command_io.h"

namespace coracle::cli {

Result<int> run_update(const Arguments& arguments);
Result<int> run_health(const Arguments& arguments);
Result<int> run_prepare_reboot(const Arguments& arguments);
Result<int> run_cancel_reboot(const Arguments& arguments);

}  // namespace coracle::cli
