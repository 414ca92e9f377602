// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod_cidrs.h"

#include "api/skim.h"

namespace coracle::api {

std::optional<Networks> pod_cidrs(json::Node node) {
  const json::Node spec = node["spec"];
  const std::optional<Cidr> first = parse_cidr(spec["podCIDR"].string());
  if (!first) return std::nullopt;
  Networks part;
  if (const std::optional<Cidr> second = parse_cidr(spec["podCIDRs"].at(1).string()))
    part.set(*second);
  part.set(*first);
  return part;
}

void put_pod_cidrs(json::Node spec, const Networks& part) {
  spec.set("podCIDR", part.primary().text());
  const json::Node all = spec.array("podCIDRs");
  for (const Cidr& range : ranges_of(part))
    all.append(range.text());
}

std::vector<Cidr> pod_ranges(json::Node spec) {
  std::vector<Cidr> ranges;
  const auto add = [&](json::Node text) {
    if (const std::optional<Cidr> range = parse_cidr(text.string()))
      ranges.emplace_back(range->network(), range->prefix);
  };
  for (const json::Node each : spec["podCIDRs"])
    add(each);
  if (ranges.empty()) add(spec["podCIDR"]);
  return ranges;
}

std::vector<Cidr> pod_ranges(const Object& node) {
  json::Tree tree;
  const Result<json::Node> spec = tree.parse(skim_value(node.text(), {"spec"}));
  return spec ? pod_ranges(*spec) : std::vector<Cidr>();
}

std::optional<Cidr> find_overlap(const std::vector<Cidr>& ranges, const std::vector<Cidr>& others) {
  for (const Cidr& range : ranges) {
    for (const Cidr& other : others) {
      if (range.contains(other) || other.contains(range)) return range;
    }
  }
  return std::nullopt;
}

}  // namespace coracle::api
