// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/watchdog.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/machine.h"

namespace coracle::port_linux {
namespace {

// A quarter of the timeout, so that one late message does no harm. Zero: nobody listens.
Duration keep_alive_interval() {
  constexpr uint64_t kTimeoutMaxUs = 240'000'000;
  const char* timeout = ::getenv("WATCHDOG_USEC");
  const char* pid = ::getenv("WATCHDOG_PID");
  if (timeout == nullptr || (pid != nullptr && pid != std::to_string(::getpid()))) return {};
  const uint64_t timeout_us = std::min(parse_unsigned(timeout).value_or(0), kTimeoutMaxUs);
  return nanoseconds(static_cast<int64_t>(timeout_us) * 250);
}

}  // namespace

Watchdog::Watchdog(port::Clock& clock)
    : clock_(clock),
      interval_(keep_alive_interval()),
      timer_(clock.timer(*this)) {
  if (interval_.ns > 0) timer_->arm(clock_.now());
}

// Until the daemon is ready, this extends the start timeout, since it may wait for servers to join.
// WATCHDOG=1 would arm systemd's watchdog, whose timeout is too short for opening a large store.
void Watchdog::on_alarm(port::Timer&) {
  notify_supervisor(is_ready_ ? "WATCHDOG=1" : "EXTEND_TIMEOUT_USEC=300000000");
  timer_->arm(clock_.now() + interval_);
}

}  // namespace coracle::port_linux
