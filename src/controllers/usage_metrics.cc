// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/usage_metrics.h"

#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::controllers {

namespace {

constexpr Duration kFresh = seconds(10);  // autoscalers look every 15
constexpr Duration kKept = seconds(60);   // of a node that is silent
constexpr uint64_t kNanoPerMilli = 1'000'000;

}  // namespace

const PodUsage* UsageMetrics::of(std::string_view ns, std::string_view pod) {
  if (const api::ObjectRef object = state_.get(api::kPod, ns, pod)) ask(api::node_of(*object));
  const auto found = heard_.find(join({ns, "/", pod}));
  return found == heard_.end() ? nullptr : &found->second.usage;
}

// Nodes without an autoscaled Pod are left alone: their uplink may be metered.
void UsageMetrics::ask(std::string_view node) {
  const Mono now = clock_.now();
  const auto last = asked_.find(node);
  if (node.empty() || (last != asked_.end() && now - last->second < kFresh)) return;
  std::erase_if(asked_, [&](const auto& each) { return now - each.second >= kFresh; });
  std::erase_if(heard_, [&](const auto& each) { return now - each.second.at >= kKept; });
  asked_.emplace(node, now);
  calls_ += usages_.ask_usage(std::string(node), {this, &UsageMetrics::on_usage});
}

void UsageMetrics::on_usage(Result<api::NodeUsage> usage) {
  if (!usage) return;  // what was heard before counts for a minute
  for (const api::PodUsage& pod : usage->pods) {
    Heard& heard = heard_[join({pod.ns, "/", pod.name})];
    heard.at = clock_.now();
    heard.usage = {usage->at, usage->window, {}};
    for (const api::ContainerUsage& each : pod.containers) {
      heard.usage.containers.push_back({each.name,
                                        static_cast<int64_t>(each.usage.nano_cores / kNanoPerMilli),
                                        static_cast<int64_t>(each.usage.memory_bytes)});
    }
  }
}

}  // namespace coracle::controllers
