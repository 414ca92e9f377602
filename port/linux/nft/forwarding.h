// SPDX-License-Identifier: GPL-2.0-or-later
// The tables "coracle_forward", and the switches for forwarding that they guard.
//
// IPv4 has a switch for each link, so net.ipv4.ip_forward is left to the host. Whoever sets it, at
// any time, wants routing and gets it: an administrator, Docker or a VPN. IPv6 has only one switch,
// so there it counts whether that was on before.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "port/forwarding.h"
#include "port/linux/nft/nft_session.h"

namespace coracle::port_linux {

class NftForwarding final : public port::Forwarding {
 public:
  explicit NftForwarding(NftSession& session) : session_(session) {}
  Result<port::ClosedLinks> apply(const port::ForwardingPlan& plan) override;
  Result<> restore(const std::string& state_file) override;

 private:
  struct Rules {
    std::vector<std::string> own;
    std::vector<std::string> open;     // whose packets may go anywhere
    std::vector<std::string> bridges;  // With br_netfilter, their frames count as forwarded.
    friend bool operator==(const Rules&, const Rules&) = default;
  };
  Result<> write_table(const Family& family, const std::optional<Rules>& rules);

  NftSession& session_;
  std::array<std::optional<Rules>, 2> applied_;  // of IPv4 and IPv6
  bool has_applied_ = false;
};

}  // namespace coracle::port_linux
