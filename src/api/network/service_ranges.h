// SPDX-License-Identifier: GPL-2.0-or-later
// The ranges that ServiceCIDR objects add to the configured service-cidr.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/ip.h"

namespace coracle::api {

inline constexpr std::string_view kDefaultServiceCidr = "kubernetes";  // the configured ranges
// The reason of the condition Ready for a range that must never be used.
inline constexpr std::string_view kInvalidServiceRange = "InvalidRange";

std::vector<Cidr> service_cidr_ranges(json::Node service_cidr);

// Why no Service may have an address in `range`; empty if it may.
std::string service_range_problem(const Cidr& range,
                                  const Networks& pods,
                                  const std::vector<Cidr>& added_pods = {});

// What a node routes and proxies beside service-cidr: sorted, unique, of both families. They may
// overlap each other and service-cidr. A range that is being deleted still counts.
std::vector<Cidr> added_service_ranges(const State& state);

}  // namespace coracle::api
