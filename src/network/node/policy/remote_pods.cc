// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/policy/remote_pods.h"

#include <algorithm>
#include <span>

#include "api/network/agent_link.h"
#include "base/bytes.h"

namespace coracle::proxy {
namespace {

std::string group_key(const PolicyPod& pod) {
  std::string key = join({pod.ns, " ", pod.labels.value_or("")});
  for (const PolicyPort& port : pod.ports)
    key += join({" ", port.name, " ", std::to_string(static_cast<int>(port.transport)), " ",
                 std::to_string(port.first)});
  return key;
}

}  // namespace

bool RemotePods::set(std::string_view key, PolicyPod pod) {
  const uint64_t id = api::object_digest(key, 0);
  std::vector<Member> wanted;
  for (const Ip& address : std::exchange(pod.addresses, {})) {
    wanted.push_back({id, groups_.try_emplace(group_key(pod), Group{pod}).first, address});
    ++wanted.back().group->second.members;
  }
  const auto first = std::ranges::lower_bound(members_, id, {}, &Member::id);
  const auto end = std::ranges::upper_bound(members_, id, {}, &Member::id);
  const std::span present(first, end);
  const bool differs = !std::ranges::equal(present, wanted);
  for (const Member& each : present) {
    if (--each.group->second.members == 0) groups_.erase(each.group);
  }
  if (differs) members_.insert(members_.erase(first, end), wanted.begin(), wanted.end());
  return differs;
}

}  // namespace coracle::proxy
