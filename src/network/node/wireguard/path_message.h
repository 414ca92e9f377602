// SPDX-License-Identifier: GPL-2.0-or-later
// What two daemons send each other inside WireGuard, to test a path and to agree on it. WireGuard
// vouches for the source address. The format is in README.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/ports.h"
#include "port/wireguard.h"

namespace coracle::node {

using api::kPathMessagePort;

// A node's control address, in the reserved range 240.0.0.0/4. Packets to it always use the direct
// session, so that session can be tested while the Pods' traffic is relayed.
using PeerId = uint32_t;
inline constexpr PeerId kDirect = 0;  // in place of a relay

PeerId peer_id(const Networks& pods);
inline Cidr control_range(PeerId id) {
  return {Ip4{id}, 32};
}

// WireGuard accepts a range only from the peer that it sends that range to, so both nodes must use
// the same path. Either may change it, and the greater choice wins.
struct AgreedPath {
  uint32_t generation = 0;
  PeerId relay = kDirect;
  friend auto operator<=>(const AgreedPath&, const AgreedPath&) = default;
};

struct PathMessage {
  enum class Type : uint8_t {
    kProbe = 1,
    kConnect = 2,  // a probe that asks the receiver to try the direct path too
    kReply = 3,
  };
  Type type = Type::kProbe;
  PeerId from = 0;
  PeerId to = 0;
  AgreedPath path = {};
  uint16_t size = 0;  // of the IP packet that a probe is padded to; its reply repeats the number
  port::UdpAddress observed = {};  // where the relay sees `from`

  std::string encode() const;
  static std::optional<PathMessage> decode(std::string_view bytes);
};

}  // namespace coracle::node
