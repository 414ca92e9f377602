// SPDX-License-Identifier: GPL-2.0-or-later
// The Pod ranges that an administrator has added to cluster-cidr. They are an annotation of the
// ServiceCIDR "kubernetes", which every node follows and caches, and no namespace's role can write.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/ip.h"

namespace coracle::api {

inline constexpr std::string_view kPodRangesAnnotation = "coracle.io/pod-cidrs";
inline constexpr size_t kAddedPodRangesMax = 8;  // Each adds rules that every packet passes.

// CIDRs with commas between them. Refuses what would be wrong in any cluster.
Result<std::vector<Cidr>> parse_pod_ranges(std::string_view text);

// In the order in which nodes get their parts. A malformed value, which only a server of an older
// release stores, counts as none.
std::vector<Cidr> added_pod_ranges(const Object& service_cidr);
std::vector<Cidr> added_pod_ranges(const State& state);
// Those of `configured`, and then the added ones of its families.
std::vector<Cidr> all_pod_ranges(const State& state, const Networks& configured);

bool is_within(std::span<const Cidr> ranges, const Cidr& part);
bool is_within(std::span<const Cidr> ranges, const Ip& address);

// For a node that waits for its part: the command, with the ranges that it must keep.
std::string how_to_add_pod_range(const State& state);
// The same, as the status of its daemon.
std::string pod_range_wait_message(const State& state);

}  // namespace coracle::api
