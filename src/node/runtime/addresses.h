// SPDX-License-Identifier: GPL-2.0-or-later
// Pod addresses out of the node's part of the cluster's networks. What is taken is known from the
// pods' records; the search goes on behind the last one, so that an address rests as long as
// possible before it is used again. A pod's IPv6 address follows from its IPv4 one.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "base/ip.h"
#include "port/links.h"

namespace coracle::node {

// Of the bridge, which is the gateway of the pods: the first address of each family.
std::vector<Cidr> bridge_addresses(const Networks& part);

class Addresses {
 public:
  explicit Addresses(const Networks& part) : part_(part), last_(gateway()) {}
  Ip4 gateway() const { return {part_.four.network().value + 1}; }
  bool contains(Ip4 ip) const { return part_.four.contains(ip); }
  std::optional<Ip4> take();
  void claim(Ip4 ip);  // of a pod from before
  void release(Ip4 ip) { taken_.erase(ip); }
  std::optional<Ip> ip6_of(Ip4 ip) const;  // none: the node has no IPv6 part
  std::vector<port::PodAddress> of_pod(Ip4 ip, const std::optional<Ip>& ip6) const;

 private:
  Networks part_;
  Ip4 last_;
  std::set<Ip4> taken_;
};

}  // namespace coracle::node
