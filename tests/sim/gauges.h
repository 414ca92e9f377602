// SPDX-License-Identifier: GPL-2.0-or-later
// What pods use, for autoscalers: the pods of one app share its load, so that the right number of
// them is known.
#pragma once

#include "controllers/controller.h"
#include "tests/sim/history.h"

namespace coracle::sim {

inline constexpr int64_t kAppLoad = 250;  // MiB
inline constexpr int64_t kPodLoad = 100;  // that autoscalers want of a pod
inline constexpr int64_t kScaledPods = (kAppLoad + kPodLoad - 1) / kPodLoad;

class Gauges final : public controllers::Metrics {
 public:
  explicit Gauges(const History& history) : objects_(history.objects()) {}
  const controllers::PodUsage* of(std::string_view ns, std::string_view pod) override;

 private:
  const History::Objects& objects_;
  controllers::PodUsage usage_;
};

}  // namespace coracle::sim
