// SPDX-License-Identifier: GPL-2.0-or-later
// The WireGuard link to the Pods of other nodes, as plain data. It stays when the daemon ends.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"

namespace coracle::port {

inline constexpr uint32_t kWireGuardOverhead = 80;  // the IPv6, UDP and WireGuard headers

using WireGuardKey = std::array<char, 32>;

struct UdpAddress {
  Ip address;
  uint16_t port = 0;  // 0: there is no address
  explicit operator bool() const { return port != 0; }
  std::string text() const { return host_and_port(address.text(), port); }
  friend bool operator==(const UdpAddress&, const UdpAddress&) = default;
};

struct WireGuardPeer {
  WireGuardKey public_key = {};
  UdpAddress endpoint = {};
  uint16_t keepalive_seconds = 0;
  std::vector<Cidr> allowed = {};  // sorted
  uint64_t received_bytes = 0;
};

struct WireGuardRoute {
  Cidr destination;
  uint32_t mtu = 0;  // 0: that of the link
};

struct WireGuardState {
  WireGuardKey private_key = {};  // all zero: the link is new
  uint16_t port = 0;
  std::vector<WireGuardPeer> peers = {};
};

// Removals come first. A peer that is removed and set again has lost its session.
struct WireGuardChange {
  std::optional<WireGuardKey> private_key;
  std::optional<uint16_t> port;
  std::vector<WireGuardKey> removed;
  std::vector<WireGuardPeer> set;  // One without an endpoint keeps the one that it has.
};

struct WireGuardInterface {
  uint32_t mtu = 0;
  std::vector<Ip> addresses;
  Ip control_address;  // never chosen as the source of a packet
  std::vector<WireGuardRoute> routes;
};

// All calls block, and may be made on any thread.
class WireGuard {
 public:
  // Creates the link if it is missing: in the kernel, or else with wireguard-go.
  virtual Result<WireGuardState> open(const std::string& link) = 0;
  virtual Result<> change(const std::string& link, const WireGuardChange& change) = 0;
  // Sets the link up, and changes nothing that is right.
  virtual Result<> configure(const std::string& link, const WireGuardInterface& wanted) = 0;
  virtual Result<> remove(const std::string& link) = 0;  // absent is fine

 protected:
  ~WireGuard() = default;
};

struct EncryptionRules {
  std::string link;
  std::string pod_link;
  Ip control_address;
  std::vector<Cidr> cluster;  // all Pod ranges
  Networks own;
  std::vector<Cidr> unencrypted = {};  // the Pod ranges that may use other links
  // For IPv4 and IPv6, the longest prefix of a peer's range. Traffic is noted by such networks.
  std::array<uint8_t, 2> prefixes = {};
  friend bool operator==(const EncryptionRules&, const EncryptionRules&) = default;
};

// Addresses in the Pod ranges of the nodes whose traffic passed the link in the last two seconds.
struct RecentTraffic {
  std::vector<Ip> sent;
  std::vector<Ip> received;
};

// Drops the traffic between nodes' Pod ranges that does not use the WireGuard link, also while
// that link is missing.
class EncryptionFilter {
 public:
  virtual Result<> apply(const EncryptionRules& rules) = 0;
  virtual Result<> remove() = 0;  // absent is fine
  virtual RecentTraffic recent_traffic() = 0;

 protected:
  ~EncryptionFilter() = default;
};

}  // namespace coracle::port
