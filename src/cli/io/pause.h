// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/linux/machine.h"

namespace coracle::cli {

// Runs the event loop for `length`.
inline void pause(port_linux::Machine& machine, Duration length) {
  struct Stop final : port::Alarm {
    explicit Stop(port_linux::Machine& running) : machine(running) {}
    void on_alarm(port::Timer&) override { machine.stop(); }
    port_linux::Machine& machine;
  } stop(machine);
  const auto timer = machine.clock().timer(stop);
  timer->arm(machine.clock().now() + length);
  machine.run();
}

}  // namespace coracle::cli
