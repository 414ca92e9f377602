// SPDX-License-Identifier: GPL-2.0-or-later
// <run-dir>/daemon-status: why the daemon has exited, or what it waits for. `coracle status` shows
// it while no daemon answers on the control socket.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "port/disk.h"

namespace coracle::cluster {

struct DaemonStatus {
  bool has_failed = false;  // otherwise it waits
  std::string message;
  bool is_store_unwritable = false;  // The server runs, but its store is out of use.
};

// A failure is ignored: the message is in the log as well.
void write_daemon_status(port::Disk& disk, const std::string& run_dir, const DaemonStatus& status);
void remove_daemon_status(port::Disk& disk, const std::string& run_dir);
std::optional<DaemonStatus> read_daemon_status(port::Disk& disk, const std::string& run_dir);

}  // namespace coracle::cluster
