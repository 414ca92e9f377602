// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/user_namespace.h"

#include "base/bytes.h"

namespace coracle::node {
namespace {

// IDs from 2^30 to 2^31: above the ranges that /etc/subuid usually gives to users.
constexpr uint32_t kFirstPodId = uint32_t{1} << 30;
constexpr uint32_t kIdRanges = kFirstPodId / kIdsPerPod;

}  // namespace

uint32_t first_host_id(json::Node pod, const PodRecord& record) {
  if (pod["spec"]["hostUsers"].boolean(true)) return 0;
  return kFirstPodId + record.ip.value_or(Ip()).low_bits() % kIdRanges * kIdsPerPod;
}

port::SandboxMount user_namespace_mount(uint32_t first_id) {
  return {"userns",
          join({"0 ", std::to_string(first_id), " ", std::to_string(kIdsPerPod)}),
          std::string(kStagingDirectory),
          {}};
}

std::string user_namespace_path(int64_t sandbox_pid) {
  return join({"/proc/", std::to_string(sandbox_pid), "/root", kStagingDirectory, "/userns"});
}

std::string stage_mount(std::vector<port::SandboxMount>& mounts,
                        std::string_view container,
                        const std::string& source,
                        IdMapping mapping) {
  std::string target =
      join({kStagingDirectory, "/", container, ".", std::to_string(mounts.size())});
  mounts.push_back({mapping == IdMapping::kApply ? "idmap" : "stage", source, target, {}});
  return target;
}

}  // namespace coracle::node
