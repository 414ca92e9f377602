// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/pod_network.h"

#include <algorithm>
#include <vector>

#include "api/kind.h"
#include "api/pod_cidrs.h"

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
  std::vector<Cidr> taken4;
  std::vector<Cidr> taken6;
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    json::Tree tree;
    const std::optional<Networks> pods = api::pod_cidrs(node->parse(tree));
    if (pods) taken4.emplace_back(pods->four);
    if (pods && pods->six) taken6.push_back(*pods->six);
  });
  const std::optional<Cidr> part4 = first_free(cluster.four, taken4);
  const std::optional<Cidr4> four = part4 ? part4->cidr4() : std::nullopt;
  const std::optional<Cidr> six = cluster.six ? first_free(*cluster.six, taken6) : std::nullopt;
  if (!four || (cluster.six && !six)) return std::nullopt;
  return Networks{*four, six};
}

}  // namespace coracle::cluster
