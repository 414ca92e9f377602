// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/gauges.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"

namespace coracle::sim {
namespace {

bool runs(const api::Object& pod) {
  return contains(pod.text(), R"("phase":"Running")");
}

std::string_view app_of(const api::Object& pod) {
  return api::skim(pod.text(), {"metadata", "labels", "app"});
}

}  // namespace

const controllers::PodUsage* Gauges::of(std::string_view ns, std::string_view pod) {
  const auto asked = objects_.find(api::storage_key(api::kPod, ns, pod));
  if (asked == objects_.end() || !runs(*asked->second)) return nullptr;
  const std::string_view app = app_of(*asked->second);
  const std::string prefix = join({api::storage_prefix(api::kPod), ns, "/"});
  int64_t sharing = 0;
  for (auto at = objects_.lower_bound(prefix);
       at != objects_.end() && at->first.starts_with(prefix); ++at)
    sharing += app_of(*at->second) == app && !at->second->deleting() && runs(*at->second) ? 1 : 0;
  if (sharing == 0) return nullptr;
  usage_.containers = {{"c", 0, kAppLoad * 1024 * 1024 / sharing}};
  return &usage_;
}

}  // namespace coracle::sim
