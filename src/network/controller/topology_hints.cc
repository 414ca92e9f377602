// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/controller/topology_hints.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::controllers {

namespace {

// Keeps the products of CPUs and endpoints within 64 bits.
constexpr int64_t kNodeCpuMillisMax = 100'000'000;

struct Zone {
  std::string_view name;
  int64_t cpu = 0;      // of its nodes
  int64_t least = 0;    // endpoints, so that none gets over 20 % more than its share of the traffic
  int64_t has = 0;      // endpoints
  int64_t surplus = 0;  // endpoints beyond its share; one counts as the CPUs of all zones
};
using Zones = std::vector<Zone>;

Zone* find_zone(Zones& zones, std::string_view name) {
  const auto found =
      std::ranges::find_if(zones, [&](const Zone& zone) { return zone.name == name; });
  return found == zones.end() ? nullptr : &*found;
}

// False: something is not known of a node that counts.
bool find_zones(const Census& census, Zones& zones) {
  for (const auto& [name, node] : census.nodes()) {
    if (!node.ready || node.reserved) continue;
    if (node.zone_name().empty() || node.cpu_millis <= 0) return false;
    Zone* zone = find_zone(zones, node.zone_name());
    if (zone == nullptr) zone = &zones.emplace_back(Zone{node.zone_name()});
    zone->cpu += std::min(node.cpu_millis, kNodeCpuMillisMax);
  }
  return true;
}

bool suffice(Zones zones, const std::vector<TopologyHint*>& endpoints) {
  for (const TopologyHint* endpoint : endpoints) {
    Zone* zone = find_zone(zones, endpoint->hint);
    if (zone == nullptr) return false;
    ++zone->has;
  }
  return std::ranges::all_of(zones, [](const Zone& zone) { return zone.has >= zone.least; });
}

// Each to its own zone; then those that have many give to those that have few, as long as the one
// or the other comes closer to its share by it.
void spread(Zones& zones, int64_t cpus, const std::vector<TopologyHint*>& endpoints) {
  for (TopologyHint* endpoint : endpoints) {
    endpoint->hint = endpoint->zone;
    if (Zone* zone = find_zone(zones, endpoint->zone)) ++zone->has;
  }
  const auto count = static_cast<int64_t>(endpoints.size());
  for (Zone& zone : zones)
    zone.surplus = zone.has * cpus - std::max(zone.cpu * count, zone.least * cpus);
  while (true) {
    const auto ends = std::ranges::minmax_element(zones, {}, &Zone::surplus);
    Zone& poor = *ends.min;
    Zone& rich = *ends.max;
    if (std::min(rich.surplus, -poor.surplus) * 2 < cpus ||
        std::max(rich.surplus, -poor.surplus) < cpus)
      return;
    const auto given = std::ranges::find(endpoints, rich.name, &TopologyHint::hint);
    (*given)->hint = poor.name;
    rich.surplus -= cpus;
    poor.surplus += cpus;
  }
}

}  // namespace

bool wants_topology_hints(json::Node service) {
  const json::Node annotations = service["metadata"]["annotations"];
  const json::Node older = annotations["service.kubernetes.io/topology-aware-hints"];
  const std::string_view mode =
      (older ? older : annotations["service.kubernetes.io/topology-mode"]).string();
  return mode == "Auto" || mode == "auto";
}

std::string spread_hints(const Census& census, const std::vector<TopologyHint*>& endpoints) {
  Zones zones;
  if (!find_zones(census, zones))
    return "Insufficient Node information: allocatable CPU or zone not specified on one or more "
           "nodes";
  if (zones.size() < 2) return "Nodes only ready in one zone";
  const std::string counts = join({" (", std::to_string(endpoints.size()), " endpoints, ",
                                   std::to_string(zones.size()), " zones)"});
  if (zones.size() > endpoints.size()) return "Insufficient number of endpoints" + counts;
  int64_t cpus = 0;
  for (const Zone& zone : zones)
    cpus += zone.cpu;
  auto left = static_cast<int64_t>(endpoints.size());
  for (Zone& zone : zones) {
    const int64_t share = zone.cpu * static_cast<int64_t>(endpoints.size()) * 10;
    zone.least = (share + cpus * 12 - 1) / (cpus * 12);
    left -= zone.least;
  }
  if (left < 0)
    return "Unable to allocate minimum required endpoints to each zone without exceeding overload "
           "threshold" +
           counts;
  if (std::ranges::any_of(endpoints,
                          [](const TopologyHint* endpoint) { return endpoint->zone.empty(); }))
    return "One or more endpoints do not have a zone specified";
  if (!suffice(zones, endpoints)) spread(zones, cpus, endpoints);
  return {};
}

}  // namespace coracle::controllers
