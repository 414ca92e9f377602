// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/cgroup_limits.h"

#include <algorithm>

#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "node/api/spec.h"

namespace coracle::node {
namespace {

constexpr int64_t kCpuMillisMax = 1'000'000'000;  // keeps the products below within 64 bits

int64_t own_limit(json::Node owner, std::string_view resource) {
  return resource_amount(resource, owner["resources"]["limits"][resource].string());
}

int64_t pod_limit(json::Node pod, std::string_view resource) {
  const bool has_own = own_limit(pod["spec"], resource) > 0;
  for (const ContainerSpec& container : containers_of(pod)) {
    if (!has_own && !container.ephemeral && own_limit(container.node, resource) <= 0) return 0;
  }
  return api::pod_amount(pod["spec"], "limits", resource,
                         resource == "cpu" ? api::quantity_millis : api::quantity_value);
}

}  // namespace

CgroupLimits container_limits(json::Node pod, json::Node container) {
  const auto limit = [&](std::string_view resource) {
    const int64_t own = own_limit(container, resource);
    const int64_t of_pod = own_limit(pod["spec"], resource);
    return own > 0 && (of_pod <= 0 || own < of_pod) ? own : of_pod;
  };
  const std::string_view request = container["resources"]["requests"]["cpu"].string();
  return {api::quantity_millis(request).value_or(limit("cpu")), limit("cpu"), limit("memory")};
}

CgroupLimits pod_limits(json::Node pod) {
  return {request_of(pod, "cpu"), pod_limit(pod, "cpu"), pod_limit(pod, "memory")};
}

std::map<std::string_view, std::string> unified_settings(const CgroupLimits& limits,
                                                         const CgroupFeatures& features) {
  std::map<std::string_view, std::string> settings;
  if (!features.unified) return settings;
  // Versions of crun convert shares differently, and a resize must agree with the start.
  settings["cpu.weight"] = std::to_string(cpu_weight(limits.cpu_request_millis));
  if (features.memory) settings.emplace("memory.oom.group", "1");
  return settings;
}

Error no_memory_controller() {
  return fail(Code::kUnavailable,
              "a memory limit needs the kernel's memory controller, which is off on this node; "
              "boot with cgroup_enable=memory, or remove the limit");
}

int64_t cpu_shares(int64_t millis) {
  return std::clamp<int64_t>(std::min(millis, kCpuMillisMax) * 1024 / 1000, 2, 262'144);
}

// The kubelet's conversion. It is linear, so CPU time stays proportional to requests.
int64_t cpu_weight(int64_t millis) {
  return 1 + (cpu_shares(millis) - 2) * 9'999 / 262'142;
}

int64_t cpu_quota(int64_t millis) {
  return std::max<int64_t>(std::min(millis, kCpuMillisMax) * kCpuPeriod / 1000, 1000);
}

}  // namespace coracle::node
