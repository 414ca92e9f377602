// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the stat file of a process or a thread; see proc(5).
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace coracle::port_linux {

struct ProcessStat {
  bool is_zombie = false;
  bool is_exiting = false;  // also true of a zombie
  int64_t parent = 0;
  int64_t session = 0;
  uint64_t start_ticks = 0;
};

// `directory` is "/proc/PID" or "/proc/PID/task/TID".
Result<ProcessStat> read_process_stat(const std::string& directory);

}  // namespace coracle::port_linux
