// SPDX-License-Identifier: GPL-2.0-or-later
// The process that holds a PidFile, as another process sees it. These calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace coracle::port_linux {

// Nothing if the file is absent or was left by a process that has ended.
std::optional<int64_t> pid_file_owner(const std::string& path);

// False if the file still has an owner after `timeout`.
bool wait_for_pid_file_release(const std::string& path, Duration timeout);

// Sends SIGTERM to the owner, and SIGKILL after `timeout`. False if the file had no owner.
Result<bool> terminate_pid_file_owner(const std::string& path, Duration timeout);

}  // namespace coracle::port_linux
