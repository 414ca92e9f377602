// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/node_health.h"

#include "api/pod/failover.h"
#include "node/host/node_context.h"
#include "node/status/registration.h"

namespace coracle::node {

NodeHealth::NodeHealth(const AgentPorts& ports,
                       const AgentOptions& options,
                       PodTable& pods,
                       Registration& registration)
    : pods_(pods),
      registration_(registration),
      monitors_disk_(options.monitor_data_disk),
      disk_(ports.clock, ports.disk, ports.queues, options.data_directory, *this) {}

void NodeHealth::check_at_start() {
  if (monitors_disk_) disk_.check_at_start();
}

void NodeHealth::probe() {
  if (monitors_disk_) disk_.probe();
}

void NodeHealth::set_runtime_problem(std::string problem) {
  runtime_problem_ = std::move(problem);
  report();
  pods_.on_node_changed();
}

void NodeHealth::set_shutting_down() {
  is_shutting_down_ = true;
  report();
}

void NodeHealth::on_data_disk_changed() {
  report();
  pods_.on_node_changed();
}

void NodeHealth::report() {
  if (is_shutting_down_)
    problem_ = {"KubeletNotReady", std::string(api::kShuttingDown)};
  else if (has_disk_problem() || runtime_problem_.empty())
    problem_ = disk_.problem();
  else
    problem_ = {"ContainerRuntimeFailed", runtime_problem_};
  registration_.schedule();
}

}  // namespace coracle::node
