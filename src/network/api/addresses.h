// SPDX-License-Identifier: GPL-2.0-or-later
// Pod addresses out of the node's part of the cluster's networks. What is taken is known from the
// pods' records; the search goes on behind the last one, so that an address rests as long as
// possible before it is used again. With two families, a pod's IPv6 address follows from its IPv4
// one.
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
  Ip gateway() const { return part_.primary().nth(1); }
  bool contains(const Ip& ip) const { return part_.primary().contains(ip); }
  std::optional<Ip> take();
  void claim(const Ip& ip);  // of a pod from before
  void release(const Ip& ip) { taken_.erase(ip); }
  std::optional<Ip> ip6_of(const Ip& ip) const;  // none: the node has only one family
  std::vector<port::PodAddress> of_pod(const Ip& ip, const std::optional<Ip>& ip6) const;

 private:
  Networks part_;
  Ip last_;
  std::set<Ip> taken_;
};

}  // namespace coracle::node
