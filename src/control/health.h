// SPDX-License-Identifier: GPL-2.0-or-later
// What `coracle health` asks of a daemon. Each function fails with the first thing that is wrong.
#pragma once

#include <string>
#include <string_view>

#include "api/client.h"
#include "base/result.h"
#include "port/disk.h"
#include "store/store.h"

namespace coracle::control {

inline constexpr std::string_view kHealthCommand = "health";
inline constexpr std::string_view kStoreDiskIsFull = "StoreDiskIsFull";  // an error's reason

std::string read_boot_id(port::Disk& disk);  // empty if the kernel has none

// The server can write, follows a leader and has applied what is committed.
Result<> check_member_health(store::Store& store);

// The Node is Ready, and says so since this boot: the stored status may be of the previous one.
Result<> check_node_health(const api::State& state,
                           std::string_view name,
                           std::string_view boot_id);

}  // namespace coracle::control
