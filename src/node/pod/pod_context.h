// SPDX-License-Identifier: GPL-2.0-or-later
// What the parts of a PodActor share: the Pod's object and record, which are the inputs of
// decide(), its jobs and its Events. A part writes what has happened into the record, and asks for
// a step.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "node/api/downward.h"
#include "node/api/record.h"
#include "node/api/spec.h"
#include "node/host/node_context.h"
#include "node/pod/node_health.h"
#include "node/pod/pod_jobs.h"
#include "node/pod/pod_tree_cache.h"
#include "node/pod/record_writer.h"
#include "node/pod/step_timer.h"
#include "node/runtime/run_directory.h"

namespace coracle::node {

struct PodContext {
  struct Shared {  // with the other Pods of the node
    NodeContext& node;
    const NodeHealth& health;
    PodTable& pods;
    StepQueue& steps;
    PodTreeCache& trees;
  };

  PodContext(const Shared& shared, PodRecord known, StepQueue::Member& member)
      : node(shared.node),
        health(shared.health),
        pods(shared.pods),
        trees(shared.trees),
        record(std::move(known)),
        steps(node.ports.clock, shared.steps, member) {}

  Mono now() const { return node.ports.clock.now(); }
  std::shared_ptr<const PodTree> tree() const { return trees.get(object); }
  std::string directory() const { return node.pod_directory(record.uid); }
  std::string run_directory() const { return node.pod_run_directory(record.uid); }
  PodDirectories directories() const { return {directory(), run_directory()}; }
  Place place() const;

  void schedule() { steps.schedule(); }
  void wake(Mono at) { steps.wake(at); }
  void save();
  void event(std::string_view reason,
             const std::string& message,
             std::string_view container = {}) const;
  void warn(std::string_view reason,
            const std::string& message,
            std::string_view container = {}) const;
  // The Pod gets no sandbox now, and tries again after a back-off.
  void fail_sandbox(std::string_view reason, const std::string& message);

  NodeContext& node;
  const NodeHealth& health;
  PodTable& pods;
  PodTreeCache& trees;
  PodRecord record;
  api::ObjectRef object;  // null while the API's form of an adopted Pod is unknown
  StepTimer steps;
  PodJobs jobs{node.ports.queues, node.disk};
  RecordWriter writer{node, trees, jobs, record};

 private:
  std::string field_path(std::string_view container) const;
};

}  // namespace coracle::node
