// SPDX-License-Identifier: GPL-2.0-or-later
// The table "coracle_tunnel": only the tunnel's peers may send to it. Other VXLAN networks of
// the host are not affected, even on the same port.
#pragma once

#include "port/linux/nft/nft_session.h"
#include "port/tunnel.h"

namespace coracle::port_linux {

inline constexpr uint32_t kTunnelVni = 4242;

class TunnelFilter {
 public:
  explicit TunnelFilter(NftSession& session) : session_(session) {}
  Result<> apply(const port::TunnelPlan& plan);
  Result<> remove();

 private:
  NftSession& session_;
  std::optional<port::TunnelPlan> applied_;
};

}  // namespace coracle::port_linux
