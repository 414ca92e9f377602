// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/api/addresses.h"

#include <algorithm>

namespace coracle::node {

std::vector<Cidr> bridge_addresses(const Networks& part) {
  std::vector<Cidr> all = ranges_of(part);
  for (Cidr& range : all)
    range.address = range.nth(1);
  return all;
}

std::optional<Ip> Addresses::take() {
  // The low 14 bits of an address select the IDs of its Pod's user namespace.
  constexpr int kHostBitsMax6 = 14;
  constexpr uint32_t kFirst = 2;  // behind the network's address and the gateway
  const Cidr range = part_.primary();
  const int bits =
      std::min(range.address.bits() - range.prefix, range.is_ip6() ? kHostBitsMax6 : 31);
  const uint32_t broadcast = (uint32_t{1} << bits) - 1;
  if (broadcast <= kFirst) return std::nullopt;
  const uint32_t count = broadcast - kFirst;
  const uint32_t last = last_.low_bits() & broadcast;
  for (uint32_t i = 1; i <= count; ++i) {
    const uint32_t behind = last < kFirst ? i - 1 : last - kFirst + i;
    const Ip ip = range.nth(kFirst + behind % count);
    if (taken_.contains(ip)) continue;
    taken_.insert(ip);
    last_ = ip;
    return ip;
  }
  return std::nullopt;
}

void Addresses::claim(const Ip& ip) {
  taken_.insert(ip);
  if (contains(ip)) last_ = std::max(last_, ip);
}

std::optional<Ip> Addresses::ip6_of(const Ip& ip) const {
  if (!part_.four || !part_.six) return std::nullopt;
  return part_.six->nth(ip.low_bits() - part_.four->network().low_bits());
}

std::vector<port::PodAddress> Addresses::of_pod(const Ip& ip, const std::optional<Ip>& ip6) const {
  std::vector<port::PodAddress> all = {{{ip, part_.primary().prefix}, gateway()}};
  if (ip6 && part_.six) all.push_back({{*ip6, part_.six->prefix}, part_.six->nth(1)});
  return all;
}

}  // namespace coracle::node
