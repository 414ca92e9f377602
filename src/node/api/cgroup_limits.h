// SPDX-License-Identifier: GPL-2.0-or-later
// The values that the control group of a container or a Pod gets.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/result.h"
#include "json/tree.h"

namespace coracle::node {

inline constexpr int64_t kCpuPeriod = 100'000;  // microseconds

struct CgroupFeatures {
  bool unified = false;  // version 2
  bool swap = false;     // the kernel accounts for it
  bool memory = true;    // the controller is enabled
};

// A limit of 0 is none.
struct CgroupLimits {
  int64_t cpu_request_millis = 0;
  int64_t cpu_limit_millis = 0;
  int64_t memory_bytes = 0;
  friend bool operator==(const CgroupLimits&, const CgroupLimits&) = default;
};

CgroupLimits container_limits(json::Node pod, json::Node container);  // spec.resources fills gaps
// With its overhead. Without spec.resources, a Pod has a limit only if each container has one.
CgroupLimits pod_limits(json::Node pod);

// The files of a container's group that the runtime writes verbatim. Version 1 has none.
std::map<std::string_view, std::string> unified_settings(const CgroupLimits& limits,
                                                         const CgroupFeatures& features);

Error no_memory_controller();

int64_t cpu_shares(int64_t millis);  // version 1
int64_t cpu_weight(int64_t millis);  // version 2
int64_t cpu_quota(int64_t millis);   // microseconds in each period

}  // namespace coracle::node
