// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a power cut from running a Pod again that must not run again. It maintains the Pod's entry
// in RunningPods, and syncs the record of a Pod that is never restarted.
#pragma once

#include <optional>

#include "node/pod/pod_context.h"
#include "node/pod/running_pods.h"

namespace coracle::node {

class RunTracker {
 public:
  RunTracker(PodContext& context, RunningPods& running) : context_(context), running_(running) {}

  void update_entry(json::Node pod);
  bool waits_for_sync();
  void on_container_started(json::Node pod);
  void sync_unreported_run(json::Node pod);

 private:
  PodContext& context_;
  RunningPods& running_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  std::optional<Mono> stop_latest_;  // even if its removal from RunningPods is not durable by then
  std::optional<Mono> report_by_;    // The record is synced if the status is not stored by then.
};

}  // namespace coracle::node
