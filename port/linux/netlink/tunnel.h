// SPDX-License-Identifier: GPL-2.0-or-later
// A VXLAN link that learns and floods nothing. A peer's hardware address and gateways follow from
// its primary Pod range, so its routes, neighbours and forwarding entry need only its Node.
#pragma once

#include "port/linux/netlink/link_watch.h"
#include "port/linux/netlink/route.h"
#include "port/linux/nft/tunnel_filter.h"

namespace coracle::port_linux {

Result<> add_vxlan(Netlink& netlink, const port::TunnelPlan& plan);

class VxlanTunnel final : public port::Tunnel {
 public:
  VxlanTunnel(Loop& loop, TunnelFilter& filter) : loop_(loop), filter_(filter) {}
  Result<> apply(const port::TunnelPlan& plan) override;
  // `watch` is notified when the neighbours or forwarding entries of the link change.
  void listen(LinkWatch* watch) { watch_ = watch; }

 private:
  Result<> watch_neighbours(int link);
  static void on_readable(uv_poll_t* poll, int status, int events) noexcept;

  Loop& loop_;
  TunnelFilter& filter_;
  LinkWatch* watch_ = nullptr;
  int watched_link_ = 0;
  std::optional<Netlink> events_;
  UvHandle<uv_poll_t> poll_;
};

}  // namespace coracle::port_linux
