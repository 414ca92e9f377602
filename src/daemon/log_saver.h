// SPDX-License-Identifier: GPL-2.0-or-later
// Saves the end of the daemon's log soon after it has grown, for the case of a power cut or a
// kernel panic. A daemon that logs nothing has no timer and writes nothing.
#pragma once

#include <memory>

#include "port/linux/machine.h"
#include "port/linux/service/daemon_log.h"

namespace coracle::daemon {

class LogSaver final : port_linux::DaemonLogListener, port::Alarm {
 public:
  explicit LogSaver(port_linux::Machine& machine);
  ~LogSaver() { port_linux::listen_to_daemon_log(nullptr); }

 private:
  void on_line_logged(Level level) override;
  void on_alarm(port::Timer& timer) override;

  port::Clock& clock_;
  const std::unique_ptr<port::JobQueue> queue_;
  const std::unique_ptr<port::Timer> timer_;
  port::JobHandle saving_;
  port_linux::LogSaveReason reason_ = port_linux::LogSaveReason::kInformation;
};

}  // namespace coracle::daemon
