// SPDX-License-Identifier: GPL-2.0-or-later
// Sends the keep-alive messages of sd_notify(3) from a timer of the event loop, so that a
// supervisor restarts a daemon whose loop hangs. It does nothing unless $WATCHDOG_USEC is set.
#pragma once

#include <memory>

#include "port/clock.h"

namespace coracle::port_linux {

class Watchdog final : port::Alarm {
 public:
  explicit Watchdog(port::Clock& clock);
  void set_ready() { is_ready_ = true; }  // READY=1 was sent

 private:
  void on_alarm(port::Timer& timer) override;

  port::Clock& clock_;
  const Duration interval_;
  std::unique_ptr<port::Timer> timer_;
  bool is_ready_ = false;
};

}  // namespace coracle::port_linux
