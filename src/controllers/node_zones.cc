// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/node_zones.h"

#include "base/bytes.h"
#include "controllers/census.h"

namespace coracle::controllers {

namespace {

constexpr Duration kBetweenNodes = seconds(10);            // --node-eviction-rate 0.1
constexpr Duration kBetweenNodesDisrupted = seconds(100);  // --secondary-node-eviction-rate 0.01
constexpr size_t kLargeZone = 50;                          // --large-cluster-size-threshold
constexpr size_t kUnhealthyPercent = 55;                   // --unhealthy-zone-threshold

bool is_partly_disrupted(const Census::Zone& zone) {
  return zone.ready > 0 && zone.not_ready > 2 &&
         zone.not_ready * 100 >= kUnhealthyPercent * (zone.ready + zone.not_ready);
}

// Since a node of the zone was given an evicting taint that it still has.
std::optional<Duration> since_last_taint(const Now& now, const Census::Zone& zone) {
  const auto node = now.census.nodes().find(zone.last_tainted);
  if (node == now.census.nodes().end()) return std::nullopt;
  if (node->second.unreachable_evicts)
    return now.ages.since_taint(node->first, "node.kubernetes.io/unreachable");
  if (node->second.not_ready_evicts)
    return now.ages.since_taint(node->first, "node.kubernetes.io/not-ready");
  return std::nullopt;
}

}  // namespace

EvictionTurn eviction_turn(const Now& now, const Parsed& node, Duration silent, bool is_candidate) {
  const std::string_view after = node.node["metadata"]["annotations"][kEvictAfter].string();
  if (after == "never") return {EvictionRule::kClear, {}};
  if (const auto given = parse_unsigned(after); given && *given < 1'000'000'000) {
    const Duration left = seconds(static_cast<int64_t>(*given)) - silent;
    if (left.ns > 0) return {EvictionRule::kWait, left};
  }
  if (!now.census.has_ready_node()) return {EvictionRule::kClear, {}};
  const Census::Zones& zones = now.census.zones();
  const auto found = zones.find(zone_of(node.node));
  if (found == zones.end()) return {};
  const Census::Zone& zone = found->second;
  Duration between = kBetweenNodes;
  if (is_partly_disrupted(zone)) {
    if (zone.ready + zone.not_ready <= kLargeZone) return {EvictionRule::kStop, {}};
    between = kBetweenNodesDisrupted;
  }
  if (const std::optional<Duration> since = since_last_taint(now, zone); since && *since < between)
    return {EvictionRule::kWait, between - *since};

  // Nodes that fail together are planned before the taint of the first one is stored.
  if (now.memories == nullptr) return {};
  Memory& memory = now.memories->of({&api::kNode, found->first, {}});
  const Duration left = memory.last_node_at + between - now.mono;
  const auto last = now.census.nodes().find(memory.last_node);
  const bool is_unstored = last != now.census.nodes().end() && !last->second.ready &&
                           !last->second.not_ready_evicts && !last->second.unreachable_evicts;
  if (is_unstored && memory.last_node != node.ref->name() && left.ns > 0)
    return {EvictionRule::kWait, left};
  if (is_candidate) {
    memory.last_node = node.ref->name();
    memory.last_node_at = now.mono;
  }
  return {};
}

}  // namespace coracle::controllers
