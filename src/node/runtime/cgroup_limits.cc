// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/cgroup_limits.h"

#include <algorithm>

#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "node/pod/spec.h"

namespace coracle::node {
namespace {

constexpr int64_t kCpuMillisMax = 1'000'000'000;  // keeps the products below within 64 bits

int64_t pod_limit(json::Node pod, std::string_view resource) {
  for (const ContainerSpec& container : containers_of(pod)) {
    const std::string_view limit = container.node["resources"]["limits"][resource].string();
    if (!container.ephemeral && resource_amount(resource, limit) <= 0) return 0;
  }
  return api::pod_amount(pod["spec"], "limits", resource,
                         resource == "cpu" ? api::quantity_millis : api::quantity_value);
}

}  // namespace

CgroupLimits container_limits(json::Node resources) {
  const int64_t cpu = resource_amount("cpu", resources["limits"]["cpu"].string());
  return {api::quantity_millis(resources["requests"]["cpu"].string()).value_or(cpu), cpu,
          resource_amount("memory", resources["limits"]["memory"].string())};
}

CgroupLimits pod_limits(json::Node pod) {
  return {request_of(pod, "cpu"), pod_limit(pod, "cpu"), pod_limit(pod, "memory")};
}

int64_t cpu_shares(int64_t millis) {
  return std::clamp<int64_t>(std::min(millis, kCpuMillisMax) * 1024 / 1000, 2, 262'144);
}

// Linear, so that CPU time stays proportional to requests.
int64_t cpu_weight(int64_t millis) {
  return std::clamp<int64_t>((std::min(millis, kCpuMillisMax) + 5) / 10, 1, 10'000);
}

int64_t cpu_quota(int64_t millis) {
  return std::max<int64_t>(std::min(millis, kCpuMillisMax) * kCpuPeriod / 1000, 1000);
}

}  // namespace coracle::node
