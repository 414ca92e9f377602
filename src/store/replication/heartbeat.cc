// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/heartbeat.h"

#include <algorithm>

namespace coracle::store {
namespace {

constexpr std::string_view kHeartbeats[] = {R"("lastHeartbeatTime":)", R"("time":)"};

bool only_heartbeats_differ(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  for (size_t i = 0; i < a.size(); ++i) {
    if (a[i] == b[i]) continue;
    const std::string_view name = a.substr(0, a.rfind('"', i));
    const size_t end = a.find('"', i);
    const bool heartbeat = std::ranges::any_of(
        kHeartbeats, [&](std::string_view each) { return name.ends_with(each); });
    if (!heartbeat || end == std::string_view::npos || b.find('"', i) != end) return false;
    i = end;
  }
  return true;
}

}  // namespace

bool may_wait(const api::Kind& kind, const api::ObjectRef& before, std::string_view text) {
  if (kind.write_class == api::WriteClass::kLazy) return true;
  return &kind == &api::kNode && before && only_heartbeats_differ(before->text(), text);
}

}  // namespace coracle::store
