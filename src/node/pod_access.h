// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the Pod that a request for logs or a stream means, and opens its logs.
#pragma once

#include <memory>

#include "api/pod/pod_logs.h"
#include "node/logs/logs.h"
#include "node/surroundings.h"

namespace coracle::node {

class StaticPods;

class PodAccess final : LogLife {
 public:
  explicit PodAccess(const Surroundings& node) : node_(node) {}

  void use_static_pods(const StaticPods& pods) { static_pods_ = &pods; }
  Result<PodActor*> actor_of(const api::Object& pod) const;  // `pod` may be a mirror Pod.
  Result<std::unique_ptr<api::LogStream>> open_log(const api::Object& pod,
                                                   const api::LogOptions& options,
                                                   api::LogSink& sink);

 private:
  bool may_still_write(const LogInstance& instance) const override;

  const Surroundings& node_;
  const StaticPods* static_pods_ = nullptr;
};

}  // namespace coracle::node
