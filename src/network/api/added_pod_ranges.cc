// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/api/added_pod_ranges.h"

#include <algorithm>

#include "api/network/service_ranges.h"
#include "api/pod_cidrs.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

Result<Cidr> parse_pod_range(std::string_view text) {
  constexpr size_t kQuotedBytesMax = 64;
  const auto refuse = [](std::initializer_list<std::string_view> why) {
    return fail(Code::kBadRequest, join(why));
  };
  const std::optional<Cidr> range = parse_cidr(text);
  if (!range) {
    return refuse({"\"", text.size() > kQuotedBytesMax ? "..." : text,
                   "\" is not a CIDR such as 10.44.0.0/14"});
  }
  if (range->address != range->network())
    return refuse({text, " has host bits; its network begins at ", range->network().text()});
  const uint8_t part = range->is_ip6() ? kNodePrefix6 : kNodePrefix;
  if (range->prefix > part)
    return refuse({text, " is too small: each node takes a /", std::to_string(part)});
  if (const std::string special = service_range_problem(*range, {}); !special.empty())
    return refuse({special});
  // See node::kProvisionalPodRange.
  if (find_overlap({*range}, {Cidr4{{0xC6120000}, 23}, {Ip(Ip::Bytes{0x20, 1, 0, 2}), 63}}))
    return refuse({text, " overlaps the range that nodes use before they have joined"});
  return *range;
}

}  // namespace

Result<std::vector<Cidr>> parse_pod_ranges(std::string_view text) {
  std::vector<Cidr> ranges;
  if (trim(text).empty()) return ranges;
  if (static_cast<size_t>(std::ranges::count(text, ',')) >= kAddedPodRangesMax)
    return fail(Code::kBadRequest,
                join({"at most ", std::to_string(kAddedPodRangesMax), " ranges can be added"}));
  for (const std::string_view word : split(text, ',')) {
    const Cidr range = TRY(parse_pod_range(trim(word)));
    if (const std::optional<Cidr> other = find_overlap(ranges, {range}))
      return fail(Code::kBadRequest, join({range.text(), " overlaps ", other->text()}));
    ranges.push_back(range);
  }
  return ranges;
}

std::vector<Cidr> added_pod_ranges(const Object& service_cidr) {
  if (&service_cidr.kind() != &kServiceCIDR || service_cidr.name() != kDefaultServiceCidr)
    return {};
  const std::string_view quoted =
      skim_value(service_cidr.text(), {"metadata", "annotations", kPodRangesAnnotation});
  json::Tree tree;
  if (quoted.empty() || !tree.parse(quoted)) return {};
  Result<std::vector<Cidr>> ranges = parse_pod_ranges(tree.root().string());
  return ranges ? std::move(*ranges) : std::vector<Cidr>();
}

std::vector<Cidr> added_pod_ranges(const State& state) {
  const ObjectRef holder = state.get(kServiceCIDR, {}, kDefaultServiceCidr);
  return holder ? added_pod_ranges(*holder) : std::vector<Cidr>();
}

std::vector<Cidr> all_pod_ranges(const State& state, const Networks& configured) {
  std::vector<Cidr> all = ranges_of(configured);
  for (const Cidr& range : added_pod_ranges(state)) {
    if (configured.of_family(range.is_ip6())) all.push_back(range);
  }
  return all;
}

bool is_within(std::span<const Cidr> ranges, const Cidr& part) {
  return std::ranges::any_of(ranges, [&](const Cidr& each) { return each.contains(part); });
}

bool is_within(std::span<const Cidr> ranges, const Ip& address) {
  return is_within(ranges, Cidr(address, address.bits()));
}

std::string how_to_add_pod_range(const State& state) {
  std::string kept;
  for (const Cidr& range : added_pod_ranges(state))
    kept += range.text() + ",";
  return join({"add a Pod range with `kubectl annotate --overwrite servicecidr kubernetes ",
               kPodRangesAnnotation, "=", kept, "NEW-CIDR`"});
}

std::string pod_range_wait_message(const State& state) {
  return "the Node waits for its Pod range; if none is free, " + how_to_add_pod_range(state);
}

}  // namespace coracle::api
