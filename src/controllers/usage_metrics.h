// SPDX-License-Identifier: GPL-2.0-or-later
// What pods use, asked of their nodes as long as an autoscaler wants to know and never otherwise.
#pragma once

#include <map>
#include <string>

#include "api/client.h"
#include "api/usage.h"
#include "controllers/controller.h"
#include "port/clock.h"

namespace coracle::controllers {

class UsageMetrics final : public Metrics {
 public:
  UsageMetrics(const api::State& state, api::Usages& usages, port::Clock& clock)
      : state_(state),
        usages_(usages),
        clock_(clock) {}
  UsageMetrics(const UsageMetrics&) = delete;
  UsageMetrics& operator=(const UsageMetrics&) = delete;

  // What was heard last; asks the Pod's node again if that is old, for the next time.
  const PodUsage* of(std::string_view ns, std::string_view pod) override;

 private:
  struct Heard {
    PodUsage usage;
    Mono at;
  };
  void on_usage(Result<api::NodeUsage> usage);
  void ask(std::string_view node);

  const api::State& state_;
  api::Usages& usages_;
  port::Clock& clock_;
  std::map<std::string, Heard, std::less<>> heard_;  // by "ns/pod"
  std::map<std::string, Mono, std::less<>> asked_;   // the nodes that were asked lately
  Handle calls_;
};

}  // namespace coracle::controllers
