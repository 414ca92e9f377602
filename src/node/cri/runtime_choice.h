// SPDX-License-Identifier: GPL-2.0-or-later
// Which runtime the Pods of a node run in. Neither can adopt the other's Pods, and would start each
// a second time, so the choice changes only while none runs.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

// The socket's path, of "unix:///path" or "/path". Empty for an empty endpoint, which means crun.
Result<std::string> parse_runtime_endpoint(std::string_view endpoint);

// Fails if Pods may still run in another runtime. The record is in memory, so a reboot ends it.
Result<> record_runtime_choice(port::Disk& disk,
                               const std::string& data_directory,
                               const std::string& run_directory,
                               const std::string& socket);
std::string recorded_runtime_socket(port::Disk& disk, const std::string& run_directory);
void forget_runtime_choice(port::Disk& disk, const std::string& run_directory);  // no Pod runs

}  // namespace coracle::node
