// SPDX-License-Identifier: GPL-2.0-or-later
// The daemon's own copy of its log, for `coracle logs`, whatever the init system does with standard
// error. In the run directory, one file has this run and another the ends of earlier runs. The end
// of both is saved to the data directory, where the first run after a reboot finds it.
#pragma once

#include <string>
#include <string_view>

#include "base/log.h"
#include "base/time.h"

namespace coracle::port_linux {

inline constexpr const char* kDaemonLogFile = "/daemon.log";  // in both directories
inline constexpr const char* kEarlierLogFile = "/daemon.earlier.log";

// Once, by the process that holds the pid file. It becomes the log's sink. Nothing is saved
// unless the file `marker` exists, so that a refused first start leaves the directory empty.
void start_daemon_log(const std::string& run_dir,
                      const std::string& data_dir,
                      const std::string& marker);

class DaemonLogListener {
 public:
  virtual void on_line_logged(Level level) = 0;

 protected:
  ~DaemonLogListener() = default;
};
void listen_to_daemon_log(DaemonLogListener* listener);  // for the lines of this thread; or null

// Saves are limited to protect the flash, also across restarts. Each reason may use more of the
// allowance than the one before it.
enum class LogSaveReason : uint8_t { kInformation = 1, kWarning, kExit };
// Zero: the allowance is taken, and the log may be saved. Otherwise, how long to wait.
Duration take_log_save_allowance(LogSaveReason reason);
void save_daemon_log();  // It blocks.

// These add a last line and save. They wait at most two seconds for the disk.
void end_daemon_log(std::string_view line);
void end_daemon_log_in_signal_handler(int signal);

}  // namespace coracle::port_linux
