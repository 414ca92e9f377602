// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/link_watch.h"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

namespace coracle::port_linux {
namespace {

constexpr Duration kSettles = seconds(1);
constexpr unsigned kGroups =
    RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE;

}  // namespace

Result<std::unique_ptr<LinkWatch>> LinkWatch::open(Loop& loop,
                                                   port::Clock& clock,
                                                   LinkEvents& events) {
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE, kGroups));
  return std::unique_ptr<LinkWatch>(new LinkWatch(std::move(netlink), loop, clock, events));
}

LinkWatch::LinkWatch(Netlink netlink, Loop& loop, port::Clock& clock, LinkEvents& events)
    : netlink_(std::move(netlink)),
      clock_(clock),
      events_(events),
      timer_(clock.timer(*this)),
      poll_(new uv_poll_t) {
  ASSERT(uv_poll_init(loop.uv(), poll_.get(), mnl_socket_get_fd(netlink_.get())) == 0);
  poll_->data = this;
  uv_poll_start(poll_.get(), UV_READABLE, on_readable);
  timer_->arm(clock.now() + kSettles);
}

// What has changed does not matter, nor whether some of it was lost on the way (ENOBUFS).
void LinkWatch::on_readable(uv_poll_t* poll, int, int) noexcept {
  LinkWatch& watch = *static_cast<LinkWatch*>(poll->data);
  char start_of_message;
  while (::recv(mnl_socket_get_fd(watch.netlink_.get()), &start_of_message, 1, MSG_DONTWAIT) > 0) {
  }
  if (!watch.timer_->armed()) watch.timer_->arm(watch.clock_.now() + kSettles);
}

}  // namespace coracle::port_linux
