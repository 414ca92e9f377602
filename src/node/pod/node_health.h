// SPDX-License-Identifier: GPL-2.0-or-later
// Why the node cannot run Pods: it is shutting down, its data disk has failed, or containers do not
// start. The Node shows the first of these that holds.
#pragma once

#include <string>

#include "node/api/node_problem.h"
#include "node/disk/disk_monitor.h"
#include "node/pod/pod_table.h"

namespace coracle::node {

class Registration;
struct AgentOptions;
struct AgentPorts;

class NodeHealth final : DiskMonitorListener {
 public:
  NodeHealth(const AgentPorts& ports,
             const AgentOptions& options,
             PodTable& pods,
             Registration& registration);

  void check_at_start();
  void probe();
  void set_runtime_problem(std::string problem);
  void set_shutting_down();

  const NodeProblem& problem() const { return problem_; }
  bool has_disk_problem() const { return !disk_.problem().message.empty(); }  // Nothing can start.
  bool disk_blocks_callers() const { return disk_.blocks_callers(); }  // Any write would hang.

 private:
  void on_data_disk_changed() override;
  void report();

  PodTable& pods_;
  Registration& registration_;
  const bool monitors_disk_;
  DiskMonitor disk_;
  std::string runtime_problem_;
  bool is_shutting_down_ = false;
  NodeProblem problem_;
};

}  // namespace coracle::node
