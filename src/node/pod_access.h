// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the Pod that a request for logs or a stream means, and opens its logs.
#pragma once

#include <memory>

#include "api/pod/pod_logs.h"
#include "node/host/node_context.h"
#include "node/logs/logs.h"
#include "node/pod/pod_table.h"

namespace coracle::node {

class StaticPods;

class PodAccess final : LogLife {
 public:
  PodAccess(const NodeContext& node, const PodTable& pods) : node_(node), pods_(pods) {}

  void use_static_pods(const StaticPods& pods) { static_pods_ = &pods; }
  Result<PodActor*> actor_of(const api::Object& pod) const;  // `pod` may be a mirror Pod.
  Result<std::unique_ptr<api::LogStream>> open_log(const api::Object& pod,
                                                   const api::LogOptions& options,
                                                   api::LogSink& sink);

 private:
  bool may_still_write(const LogInstance& instance) const override;

  const NodeContext& node_;
  const PodTable& pods_;
  const StaticPods* static_pods_ = nullptr;
};

}  // namespace coracle::node
