// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/service_ranges.h"

#include <set>

#include "api/conditions.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

// Unspecified, loopback, link-local and multicast addresses.
constexpr Cidr kSpecialRanges[] = {
    Cidr4{{0}, 8},           Cidr4{{127u << 24}, 8}, Cidr4{{169u << 24 | 254u << 16}, 16},
    Cidr4{{224u << 24}, 3},  {Ip(Ip::Bytes{}), 127}, {Ip(Ip::Bytes{0xfe, 0x80}), 10},
    {Ip(Ip::Bytes{0xff}), 8}};

bool ranges_overlap(const Cidr& a, const Cidr& b) {
  return a.contains(b) || b.contains(a);
}

}  // namespace

std::vector<Cidr> service_cidr_ranges(json::Node service_cidr) {
  std::vector<Cidr> ranges;
  for (const json::Node each : service_cidr["spec"]["cidrs"]) {
    if (const std::optional<Cidr> range = parse_cidr(each.string()))
      ranges.emplace_back(range->network(), range->prefix);
  }
  return ranges;
}

std::string service_range_problem(const Cidr& range,
                                  const Networks& pods,
                                  const std::vector<Cidr>& added_pods) {
  for (const Cidr& special : kSpecialRanges) {
    if (ranges_overlap(range, special))
      return join({range.text(), " overlaps the reserved range ", special.text()});
  }
  for (const Cidr& added : added_pods) {
    if (ranges_overlap(range, added))
      return join({range.text(), " overlaps the Pod range ", added.text()});
  }
  const std::optional<Cidr>& own = pods.of_family(range.is_ip6());
  if (!own || !ranges_overlap(range, *own)) return {};
  return join({range.text(), " overlaps cluster-cidr ", own->text()});
}

// A range counts once the controller has checked it.
std::vector<Cidr> added_service_ranges(const State& state) {
  std::set<Cidr> ranges;
  for_each(state, kServiceCIDR, {}, [&](const ObjectRef& object) {
    json::Tree tree;
    const json::Node root = object->parse(tree);
    const json::Node ready = find_condition(root["status"], "Ready");
    if (object->name() == kDefaultServiceCidr || !ready ||
        ready["reason"].string() == kInvalidServiceRange)
      return;
    for (const Cidr& range : service_cidr_ranges(root))
      ranges.insert(range);
  });
  return {ranges.begin(), ranges.end()};
}

}  // namespace coracle::api
