// SPDX-License-Identifier: GPL-2.0-or-later
// Reports changes of links, addresses, routes and forwarding (rtnetlink(7)), and what other
// programs change in nftables, half a second after the first of them: a Pod that starts makes a
// dozen, and an address that is replaced goes before it comes. It also reports once at the start.
#pragma once

#include <memory>

#include "port/linux/clock.h"
#include "port/linux/machine.h"
#include "port/linux/netlink/netlink.h"
#include "port/linux/nft/nft_session.h"

namespace coracle::port_linux {

class LinkWatch final : port::Alarm, NftSession::Listener {
 public:
  static Result<std::unique_ptr<LinkWatch>> open(Loop& loop,
                                                 port::Clock& clock,
                                                 NftSession& nftables,
                                                 LinkEvents& events);
  ~LinkWatch() { nftables_.listen(nullptr); }
  void report_soon();

 private:
  LinkWatch(Netlink netlink, port::Clock& clock, NftSession& nftables, LinkEvents& events);
  UvHandle<uv_poll_t> poll(Loop& loop, int fd);
  static void on_readable(uv_poll_t* poll, int status, int events) noexcept;
  void on_foreign_change() override { report_soon(); }
  void on_alarm(port::Timer&) override { events_.on_links_changed(); }

  Netlink netlink_;
  port::Clock& clock_;
  NftSession& nftables_;
  LinkEvents& events_;
  std::unique_ptr<port::Timer> timer_;
  UvHandle<uv_poll_t> route_poll_;  // goes before what it polls
  UvHandle<uv_poll_t> nftables_poll_;
};

}  // namespace coracle::port_linux
