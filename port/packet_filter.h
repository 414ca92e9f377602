// SPDX-License-Identifier: GPL-2.0-or-later
// What the Service proxy wants the kernel to do, as plain data. The port keeps one nftables table
// ("coracle") a family, compares with what it last applied and sends one atomic transaction
// (ARCHITECTURE D8).
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"

namespace coracle::port {

enum class Transport : uint8_t { kTcp = 6, kUdp = 17, kSctp = 132 };

struct VirtualPort {
  Ip address;  // 0.0.0.0 or ::: every address of the node but those of loopback (a NodePort)
  Transport transport = Transport::kTcp;
  uint16_t port = 0;
  friend auto operator<=>(const VirtualPort&, const VirtualPort&) = default;
};

struct Backend {
  Ip address;
  uint16_t port = 0;
  friend auto operator<=>(const Backend&, const Backend&) = default;
};

// No backends: connections are refused (TCP reset, ICMP port unreachable). So are those to a port
// that no service has of an address inside `service_cidr` that some service has.
struct VirtualService {
  VirtualPort at;
  std::vector<Backend> backends;  // sorted, unique
  // > 0: a client stays with the backend it got, until it has opened no connection for that long
  // or the backend is gone.
  uint32_t affinity_seconds = 0;
  bool masquerade = false;  // backends see the node's address: their answers must come back here
  // If any: what starts on this node or in its pods goes to these instead.
  std::vector<Backend> inside = {};
  // Get nothing new, but keep their UDP flows until they are gone. Sorted.
  std::vector<Backend> draining = {};
  // TCP connections to a backend that is gone are forgotten too, so that their next packet gets a
  // reset from another backend instead of silence.
  bool resets_connections = false;
  // If set, new connections from other sources are dropped. All of the family of `at`.
  std::optional<std::vector<Cidr>> sources = {};
  const std::vector<Backend>& for_inside() const { return inside.empty() ? backends : inside; }
  friend bool operator==(const VirtualService&, const VirtualService&) = default;
};

// All of one address family: a cluster with two has a ruleset for each.
struct Ruleset {
  Cidr service_cidr;
  Cidr pod_cidr;                         // traffic from it that leaves the node is masqueraded
  std::vector<VirtualService> services;  // sorted by `at`, unique
  // What leads to the pods. If a service is at an address of 127.0.0.0/8, it takes packets from
  // there: none of the pods gets at anything else that listens there.
  std::string pod_link;
  std::vector<Cidr> added_cidrs = {};  // of ServiceCIDR objects; they count as service_cidr
  // An IPv4 address of this node. Clients of a masqueraded service at 127.0.0.1 get it as their
  // source, so that they reach backends on other nodes, and no link has to take loopback packets.
  std::optional<Ip> loopback_source = {};
  std::vector<Cidr> added_pod_cidrs = {};  // They count as pod_cidr.

  const VirtualService* service_at(const VirtualPort& at) const {
    const auto found = std::ranges::lower_bound(services, at, {}, &VirtualService::at);
    return found != services.end() && found->at == at ? &*found : nullptr;
  }
  bool is_pod_address(const Ip& address) const {
    bool is_inside = pod_cidr.contains(address);
    for (const Cidr& added : added_pod_cidrs)
      is_inside = is_inside || added.contains(address);
    return is_inside;
  }
  bool is_cluster_address(const Ip& address) const {
    bool is_inside = service_cidr.contains(address);
    for (const Cidr& added : added_cidrs)
      is_inside = is_inside || added.contains(address);
    return is_inside;
  }
};

// A difference from the ruleset that was applied last, in one family.
struct ServiceChanges {
  bool is_ip6 = false;
  std::vector<VirtualPort> removed = {};
  std::vector<VirtualService> added = {};  // after the removals, so a port may be in both
};

class PacketFilter {
 public:
  virtual ~PacketFilter() = default;
  // Makes the kernel hold exactly this of its family: one transaction, all or nothing. The first
  // call after start adopts the table that an earlier daemon left, without a moment in which it is
  // empty. Flushes the conntrack entries of UDP flows, and of the connections of
  // services with resets_connections, to backends that are gone.
  // Restores the table if another program has changed it.
  virtual Result<> apply(const Ruleset& ruleset) = 0;
  // As apply(), at a cost that does not depend on the other services. False: nothing was done, and
  // it takes apply(); for example because a port that is added exists already.
  virtual bool update(const ServiceChanges& changes) = 0;
  virtual Result<> remove() = 0;  // deletes the tables; absent is fine
};

}  // namespace coracle::port
