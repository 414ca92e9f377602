// SPDX-License-Identifier: GPL-2.0-or-later
// What a Node has of the cluster's networks for its Pods: spec.podCIDR and podCIDRs.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "api/object.h"
#include "base/ip.h"
#include "json/tree.h"

namespace coracle::api {

// Prefixes of a part (--node-cidr-mask-size-ipv4 and -ipv6); a smaller network is one part.
inline constexpr uint8_t kNodePrefix = 24;
inline constexpr uint8_t kNodePrefix6 = 64;
inline uint8_t node_prefix(const Cidr& cluster) {
  return std::max(cluster.prefix, cluster.is_ip6() ? kNodePrefix6 : kNodePrefix);
}

std::optional<Networks> pod_cidrs(json::Node node);  // nullopt: it has no part yet
void put_pod_cidrs(json::Node spec, const Networks& part);

// The reason of a refusal's cause, and of an Event: another Node has that range.
inline constexpr std::string_view kRangeTaken = "CIDRAlreadyAllocated";

std::vector<Cidr> pod_ranges(
    json::Node spec);  // of podCIDR and podCIDRs, of which one may be absent
std::vector<Cidr> pod_ranges(const Object& node);
// The first of `ranges` that shares an address with one of `others`.
std::optional<Cidr> find_overlap(const std::vector<Cidr>& ranges, const std::vector<Cidr>& others);

}  // namespace coracle::api
