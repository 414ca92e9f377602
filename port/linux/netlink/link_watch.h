// SPDX-License-Identifier: GPL-2.0-or-later
// Hears of every change of links, addresses and routes (rtnetlink(7)) and tells a second after the
// first of them: a pod that starts makes a dozen, an address that is replaced goes before it comes.
// Tells once at the start, too, for what was not heard before.
#pragma once

#include <memory>

#include "port/linux/clock.h"
#include "port/linux/machine.h"
#include "port/linux/netlink/netlink.h"

namespace coracle::port_linux {

class LinkWatch final : port::Alarm {
 public:
  static Result<std::unique_ptr<LinkWatch>> open(Loop& loop,
                                                 port::Clock& clock,
                                                 LinkEvents& events);

 private:
  LinkWatch(Netlink netlink, Loop& loop, port::Clock& clock, LinkEvents& events);
  static void on_readable(uv_poll_t* poll, int status, int events) noexcept;
  void on_alarm(port::Timer&) override { events_.on_links_changed(); }

  Netlink netlink_;
  port::Clock& clock_;
  LinkEvents& events_;
  std::unique_ptr<port::Timer> timer_;
  UvHandle<uv_poll_t> poll_;  // goes before what it polls
};

}  // namespace coracle::port_linux
