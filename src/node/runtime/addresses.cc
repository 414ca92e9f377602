// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/addresses.h"

#include <algorithm>

namespace coracle::node {

std::vector<Cidr> bridge_addresses(const Networks& part) {
  std::vector<Cidr> all = {{Cidr(part.four).nth(1), part.four.prefix}};
  if (part.six) all.emplace_back(part.six->nth(1), part.six->prefix);
  return all;
}

std::optional<Ip4> Addresses::take() {
  const uint32_t first = gateway().value + 1;
  const uint32_t broadcast = part_.four.network().value | ~part_.four.mask();
  if (broadcast <= first) return std::nullopt;
  const uint32_t count = broadcast - first;
  for (uint32_t i = 1; i <= count; ++i) {
    const uint32_t behind = last_.value < first ? i - 1 : last_.value - first + i;
    const Ip4 ip{first + behind % count};
    if (taken_.contains(ip)) continue;
    taken_.insert(ip);
    last_ = ip;
    return ip;
  }
  return std::nullopt;
}

void Addresses::claim(Ip4 ip) {
  taken_.insert(ip);
  if (contains(ip)) last_ = std::max(last_, ip);
}

std::optional<Ip> Addresses::ip6_of(Ip4 ip) const {
  if (!part_.six) return std::nullopt;
  return part_.six->nth(ip.value - part_.four.network().value);
}

std::vector<port::PodAddress> Addresses::of_pod(Ip4 ip, const std::optional<Ip>& ip6) const {
  std::vector<port::PodAddress> all = {{Cidr4{ip, part_.four.prefix}, gateway()}};
  if (ip6 && part_.six) all.push_back({{*ip6, part_.six->prefix}, part_.six->nth(1)});
  return all;
}

}  // namespace coracle::node
