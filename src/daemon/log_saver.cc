// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/log_saver.h"

namespace coracle::daemon {

namespace {

using port_linux::LogSaveReason;

constexpr Duration kCollectLogLinesFor = seconds(2);

struct SaveLogJob final : port::Job {
  void run() override { port_linux::save_daemon_log(); }
};

}  // namespace

LogSaver::LogSaver(port_linux::Machine& machine)
    : clock_(machine.clock()),
      queue_(machine.queues().create("daemon-log", port::Priority::kLow)),
      timer_(clock_.timer(*this)) {
  port_linux::listen_to_daemon_log(this);
}

void LogSaver::on_line_logged(Level level) {
  const bool is_first_warning = level <= Level::kWarn && reason_ != LogSaveReason::kWarning;
  if (is_first_warning) reason_ = LogSaveReason::kWarning;
  if (is_first_warning || !timer_->armed()) timer_->arm(clock_.now() + kCollectLogLinesFor);
}

void LogSaver::on_alarm(port::Timer&) {
  const Duration wait =
      saving_.is_pending() ? kCollectLogLinesFor : port_linux::take_log_save_allowance(reason_);
  if (wait > Duration()) return timer_->arm(clock_.now() + wait);
  reason_ = LogSaveReason::kInformation;
  queue_->submit(saving_, std::make_unique<SaveLogJob>());
}

}  // namespace coracle::daemon
