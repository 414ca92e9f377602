// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/node_zones.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "controllers/census.h"

namespace coracle::controllers {

namespace {

constexpr Duration kBetweenNodes = seconds(10);            // --node-eviction-rate 0.1
constexpr Duration kBetweenNodesDisrupted = seconds(100);  // --secondary-node-eviction-rate 0.01
constexpr size_t kLargeZone = 50;                          // --large-cluster-size-threshold
constexpr size_t kUnhealthyPercent = 55;                   // --unhealthy-zone-threshold

struct Zone {
  size_t ready = 0;
  size_t not_ready = 0;
  std::optional<Duration> last;  // since a node of it was given an evicting taint

  bool is_cut_off() const { return ready == 0 && not_ready > 0; }
  bool is_disrupted() const {
    return not_ready > 2 && not_ready * 100 >= kUnhealthyPercent * (ready + not_ready);
  }
};

std::map<std::string, Zone> count_zones(const Now& now) {
  std::map<std::string, Zone> zones;
  for (const auto& each : now.census.nodes()) {
    const auto& node = each.second;
    if (!node.exists) continue;
    Zone& zone = zones[node.zone];
    ++(node.ready ? zone.ready : zone.not_ready);
    const auto note = [&](bool evicts, std::string_view key) {
      if (!evicts) return;
      const Duration since = now.ages.since_taint(each.first, key);
      if (!zone.last || since < *zone.last) zone.last = since;
    };
    note(node.not_ready_evicts, "node.kubernetes.io/not-ready");
    note(node.unreachable_evicts, "node.kubernetes.io/unreachable");
  }
  return zones;
}

}  // namespace

EvictionTurn eviction_turn(const Now& now, const Parsed& node, Duration silent, bool is_candidate) {
  const std::string_view after = node.node["metadata"]["annotations"][kEvictAfter].string();
  if (after == "never") return {EvictionRule::kClear, {}};
  if (const auto given = parse_unsigned(after); given && *given < 1'000'000'000) {
    const Duration left = seconds(static_cast<int64_t>(*given)) - silent;
    if (left.ns > 0) return {EvictionRule::kWait, left};
  }
  const std::map<std::string, Zone> zones = count_zones(now);
  const bool all_cut_off =
      std::ranges::all_of(zones, [](const auto& entry) { return entry.second.is_cut_off(); });
  if (all_cut_off) return {EvictionRule::kClear, {}};
  const auto found = zones.find(zone_of(node.node));
  if (found == zones.end()) return {};
  const Zone& zone = found->second;
  Duration between = kBetweenNodes;
  if (!zone.is_cut_off() && zone.is_disrupted()) {
    if (zone.ready + zone.not_ready <= kLargeZone) return {EvictionRule::kStop, {}};
    between = kBetweenNodesDisrupted;
  }
  if (zone.last && *zone.last < between) return {EvictionRule::kWait, between - *zone.last};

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
