// SPDX-License-Identifier: GPL-2.0-or-later
// Limits on the lists of a Pod whose items multiply with each other, or each cause further objects
// and scheduling attempts. A new Pod beyond them is refused. One that an earlier release has stored
// can still be changed and deleted, but the scheduler and the controllers do not work on it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/result.h"
#include "json/tree.h"

namespace coracle::api {

inline constexpr size_t kClaimsPerPodMax = 64;
inline constexpr size_t kResourcesPerPodMax = 2048;  // requests and limits

struct ListExcess {
  const char* path;
  const char* items;
  size_t count;
  size_t limit;

  std::string message() const;
};

std::optional<ListExcess> find_list_excess(json::Node pod_spec);
Result<> check_list_limits(json::Node pod);  // 422

// The scheduler keeps larger terms exactly only while it has the memory. A Pod that bypasses the
// scheduler with them is refused.
json::Node required_anti_affinity(json::Node pod_spec);
bool is_large_anti_affinity(json::Node terms);

}  // namespace coracle::api
