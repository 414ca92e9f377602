// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/pod_network.h"

#include <algorithm>
#include <vector>

#include "api/kind.h"
#include "api/pod_cidrs.h"
#include "network/api/added_pod_ranges.h"

namespace coracle::cluster {

namespace {

std::optional<Cidr> first_free(const Cidr& whole, const std::vector<Cidr>& taken) {
  constexpr int kBitsMax = 16;
  const uint8_t prefix = api::node_prefix(whole);
  const uint64_t count = uint64_t{1} << std::min(prefix - whole.prefix, kBitsMax);
  for (uint64_t number = 0; number < count; ++number) {
    const Cidr part = whole.part(prefix, number);
    const auto overlaps = [&](const Cidr& other) {
      return other.contains(part) || part.contains(other);
    };
    if (std::ranges::none_of(taken, overlaps)) return part;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Networks> first_free_pod_network(const api::State& state, const Networks& cluster) {
  std::vector<Cidr> taken;
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    for (const Cidr& range : api::pod_ranges(*node))
      taken.push_back(range);
  });
  Networks parts;
  for (const Cidr& whole : api::all_pod_ranges(state, cluster)) {
    if (parts.of_family(whole.is_ip6())) continue;
    if (const std::optional<Cidr> part = first_free(whole, taken)) parts.set(*part);
  }
  if (ranges_of(parts).size() != ranges_of(cluster).size()) return std::nullopt;
  return parts;
}

}  // namespace coracle::cluster
