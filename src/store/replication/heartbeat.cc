// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/heartbeat.h"

#include <algorithm>

#include "api/skim.h"
#include "base/search.h"

namespace coracle::store {
namespace {

constexpr std::string_view kHeartbeats[] = {R"("lastHeartbeatTime":)", R"("time":)"};
constexpr std::string_view kCrashLoop = R"("reason":"CrashLoopBackOff")";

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

bool has_heartbeats(const api::Kind& kind) {
  return &kind == &api::kNode || &kind == &api::kLease;
}

bool is_heartbeat(const api::Object& before, std::string_view text) {
  if (&before.kind() == &api::kNode) return only_heartbeats_differ(before.text(), text);
  if (&before.kind() != &api::kLease || text.empty()) return false;
  const auto is_unchanged = [&](std::string_view part, std::string_view field) {
    return api::skim_value(text, {part, field}) == api::skim_value(before.text(), {part, field});
  };
  return !before.deleting() && is_unchanged("metadata", "deletionTimestamp") &&
         is_unchanged("spec", "holderIdentity") && is_unchanged("spec", "acquireTime");
}

bool may_wait(const api::Kind& kind, const api::ObjectRef& before, std::string_view text) {
  if (kind.write_class == api::WriteClass::kLazy) return true;
  if (&kind == &api::kPod && before)
    return contains(before->text(), kCrashLoop) || contains(text, kCrashLoop);
  return before && is_heartbeat(*before, text);
}

}  // namespace coracle::store
