// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod_cidrs.h"

#include "api/skim.h"

namespace coracle::api {

std::optional<Networks> pod_cidrs(json::Node node) {
  const json::Node spec = node["spec"];
  const std::optional<Cidr4> four = parse_cidr4(spec["podCIDR"].string());
  if (!four) return std::nullopt;
  Networks part{{four->network(), four->prefix}, {}};
  const std::optional<Cidr> six = parse_cidr(spec["podCIDRs"].at(1).string());
  if (six && six->is_ip6()) part.six = Cidr{six->network(), six->prefix};
  return part;
}

void put_pod_cidrs(json::Node spec, const Networks& part) {
  spec.set("podCIDR", part.four.text());
  const json::Node all = spec.array("podCIDRs");
  all.append(part.four.text());
  if (part.six) all.append(part.six->text());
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
