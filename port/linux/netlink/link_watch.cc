// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/link_watch.h"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

namespace coracle::port_linux {
namespace {

constexpr Duration kSettles = milliseconds(500);
constexpr unsigned kGroups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE |
                             RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE |
                             1u << (RTNLGRP_IPV4_NETCONF - 1) | 1u << (RTNLGRP_IPV6_NETCONF - 1);

}  // namespace

Result<std::unique_ptr<LinkWatch>> LinkWatch::open(Loop& loop,
                                                   port::Clock& clock,
                                                   NftSession& nftables,
                                                   LinkEvents& events) {
  Netlink netlink = TRY(Netlink::open(NETLINK_ROUTE, kGroups));
  std::unique_ptr<LinkWatch> watch(new LinkWatch(std::move(netlink), clock, nftables, events));
  watch->route_poll_ = watch->poll(loop, mnl_socket_get_fd(watch->netlink_.get()));
  // A process without root cannot open it, and has no tables to watch.
  if (nftables.open()) watch->nftables_poll_ = watch->poll(loop, nftables.events_fd());
  return watch;
}

LinkWatch::LinkWatch(Netlink netlink, port::Clock& clock, NftSession& nftables, LinkEvents& events)
    : netlink_(std::move(netlink)),
      clock_(clock),
      nftables_(nftables),
      events_(events),
      timer_(clock.timer(*this)) {
  nftables_.listen(this);
  report_soon();
}

UvHandle<uv_poll_t> LinkWatch::poll(Loop& loop, int fd) {
  UvHandle<uv_poll_t> handle(new uv_poll_t);
  ASSERT(uv_poll_init(loop.uv(), handle.get(), fd) == 0);
  handle->data = this;
  uv_poll_start(handle.get(), UV_READABLE, on_readable);
  return handle;
}

void LinkWatch::report_soon() {
  if (!timer_->armed()) timer_->arm(clock_.now() + kSettles);
}

// An overflow is an error on the socket, and libuv stops polling after an error.
void LinkWatch::on_readable(uv_poll_t* poll, int status, int) noexcept {
  LinkWatch& watch = *static_cast<LinkWatch*>(poll->data);
  if (status < 0) uv_poll_start(poll, UV_READABLE, on_readable);
  if (poll == watch.nftables_poll_.get()) return watch.nftables_.read_events();
  discard_input(watch.netlink_);
  watch.report_soon();
}

}  // namespace coracle::port_linux
