// SPDX-License-Identifier: GPL-2.0-or-later
// Follows the Pods of the API: admits or rejects new ones, and passes changes and deletions on to
// their actors.
#pragma once

#include <deque>
#include <optional>

#include "base/packed_set.h"
#include "node/api/static_manifests.h"
#include "node/evictor.h"
#include "node/pod/pod_dependencies.h"

namespace coracle::node {

class PodIntake final : StepQueue::Member {
 public:
  PodIntake(const PodDependencies& dependencies, const Evictor& evictor)
      : dependencies_(dependencies),
        evictor_(evictor) {}

  void take_all();
  void take_changed(const api::ObjectRef& pod);
  void end_deleted(const api::Object& pod);
  void on_state_confirmed();
  void forget_absent_pods();  // removes them from RunningPods

 private:
  StepQueue::Cost step() override;
  void take(const api::ObjectRef& pod);
  void enqueue(PodName name);
  void enqueue_unlisted();
  PodName next_arrival();
  void admit(const api::ObjectRef& pod);
  void reject_unfit(const api::Object& pod, json::Node root, PodRecord& record);
  void end_namesakes(const api::Object& pod);

  const PodDependencies& dependencies_;
  NodeContext& node_ = dependencies_.context.node;
  PodTable& pods_ = dependencies_.context.pods;
  const Evictor& evictor_;
  std::deque<PodName> arrivals_;  // Pods that wait for their admission
  PackedSet late_arrivals_;       // "NAMESPACE/NAME" of those for which arrivals_ has no room
  std::optional<api::Key> unlisted_after_;  // where enqueue_unlisted() goes on
};

}  // namespace coracle::node
