// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/controller/planner.h"

#include "api/kinds/update/update_plan.h"
#include "base/bytes.h"

namespace coracle::controllers {
namespace {

using api::UpdateState;
using api::UpdateStep;

UpdateState reported_state(const FleetNode& node, const api::UpdateOrder& order) {
  // A trial that has outlasted its attempt can still end in a reboot.
  const bool is_on_trial = node.is_ready && node.report.state == UpdateState::kVerifying &&
                           node.report.attempt.has_bundle_of(order.attempt);
  return is_on_trial || node.report.attempt == order.attempt ? node.report.state
                                                             : UpdateState::kNone;
}

// The node's turn can no longer be withdrawn. A power cut can start the new slot at any step.
bool is_committed(const FleetNode& node, const api::UpdateOrder& order) {
  const UpdateState state = reported_state(node, order);
  return (state == UpdateState::kRebooting && order.step == UpdateStep::kReboot) ||
         (state == UpdateState::kVerifying && order.step < UpdateStep::kFailed);
}

std::string_view turn_problem(const FleetNode& node) {
  if (!node.report.problem.empty()) return node.report.problem;
  return node.is_ready ? std::string_view(node.drain_problem) : "the node is not Ready";
}

class FleetPlanner {
 public:
  FleetPlanner(const Fleet& fleet, FleetDecision& out) : fleet_(fleet), out_(out) {}

  void run() {
    for (size_t n = 0; n < fleet_.nodes.size(); ++n) {
      record_outcome(n);
      assign(n);
    }
    for (size_t p = 0; p < fleet_.plans.size(); ++p) {
      if (!fleet_.plans[p].is_complete) run_plan(p);
    }
  }

 private:
  using Rank = NodeDecision::Rank;

  // What a group of nodes, the canaries or the rest, waits for.
  struct Gate {
    std::string for_all;
    std::string for_agents;
  };

  const FleetPlan* plan_of(const api::UpdateOrder& order) const;
  void set_step(api::UpdateOrder& order, UpdateStep step) const;
  void record_outcome(size_t n);
  void assign(size_t n);
  void run_plan(size_t p);
  void continue_turn(size_t n, bool is_halted);
  void describe(size_t n);
  Gate find_gate(size_t p, char group) const;
  void start_turns(size_t p, char group);
  std::string server_obstacle(size_t n) const;
  std::string replica_obstacle(size_t n) const;
  void summarize(size_t p);

  const Fleet& fleet_;
  FleetDecision& out_;
};

const FleetPlan* FleetPlanner::plan_of(const api::UpdateOrder& order) const {
  for (const FleetPlan& plan : fleet_.plans) {
    if (plan.attempt.plan_uid == order.attempt.plan_uid) return &plan;
  }
  return nullptr;
}

void FleetPlanner::set_step(api::UpdateOrder& order, UpdateStep step) const {
  if (order.step == step) return;
  order.step = step;
  order.since = order.is_turn() ? std::string_view(fleet_.now) : "";
  order.pods.clear();
  order.failure.clear();
  if (!order.is_turn()) order.has_cordoned = false;
  if (!order.wants_bundle()) order.source.clear();
}

// Ends the turn of a node that has succeeded, failed or run out of time.
void FleetPlanner::record_outcome(size_t n) {
  const FleetNode& node = fleet_.nodes[n];
  api::UpdateOrder& order = out_.nodes[n].order = node.order;
  // By the stored order, because the write that withdraws a turn may yet fail.
  out_.nodes[n].is_busy = order.is_turn() || is_committed(node, order);
  if (order.step == UpdateStep::kUpdated && reported_state(node, order) == UpdateState::kFailed) {
    set_step(order, UpdateStep::kFailed);
    order.failure = node.report.problem;
  }
  if (order.step == UpdateStep::kNone || order.step >= UpdateStep::kUpdated) return;
  const FleetPlan* plan = plan_of(order);
  const Duration timeout = plan != nullptr ? plan->timeout : kDefaultUpdateTimeout;
  out_.nodes[n].time_left = timeout - node.time_in_step;
  if (node.report.state == UpdateState::kUpdated &&
      node.report.attempt.has_bundle_of(order.attempt)) {
    set_step(order, UpdateStep::kUpdated);
  } else if (reported_state(node, order) == UpdateState::kFailed) {
    set_step(order, UpdateStep::kFailed);
    order.failure = node.report.problem;
  } else if (order.is_turn() && node.time_in_step >= timeout) {
    const char* step = order.step == UpdateStep::kInstall ? "the installation"
                       : order.step == UpdateStep::kDrain ? "the drain"
                                                          : "the reboot";
    set_step(order, UpdateStep::kFailed);
    std::string_view problem = turn_problem(node);
    if (problem.empty()) problem = "the node has reported no result";
    order.failure = join({step, " timed out after ", human_duration(timeout), ": ", problem});
  } else if (is_committed(node, order)) {
    set_step(order, UpdateStep::kReboot);
  }
}

// A node stays with its plan while that is unfinished and selects it.
void FleetPlanner::assign(size_t n) {
  const FleetNode& node = fleet_.nodes[n];
  NodeDecision& decision = out_.nodes[n];
  api::UpdateOrder& order = decision.order;
  const FleetPlan* former = plan_of(order);
  for (size_t p = 0; p < fleet_.plans.size(); ++p) {
    const FleetPlan& plan = fleet_.plans[p];
    if (plan.is_complete || node.selection[p] == FleetNode::kUnselected) continue;
    if (decision.plan == nullptr || &plan == former) decision.plan = &plan;
  }
  if (is_committed(node, order)) return;
  const bool is_updated = order.step >= UpdateStep::kUpdated;
  if (decision.plan == nullptr)
    return set_step(order, is_updated && former != nullptr ? UpdateStep::kDone : UpdateStep::kNone);
  const api::UpdateAttempt& wanted = decision.plan->attempt;
  if (is_updated ? order.attempt.has_bundle_of(wanted) : order.attempt == wanted) return;
  set_step(order, UpdateStep::kHold);
  order.attempt = wanted;
}

void FleetPlanner::run_plan(size_t p) {
  const FleetPlan& plan = fleet_.plans[p];
  PlanDecision& status = out_.plans[p];
  status.message = plan.stop_reason;
  for (size_t n = 0; n < fleet_.nodes.size() && status.message.empty(); ++n) {
    if (out_.nodes[n].plan == &plan && out_.nodes[n].order.step == UpdateStep::kFailed)
      status.message = join({fleet_.nodes[n].name, ": ", out_.nodes[n].order.failure});
  }
  if (plan.is_paused) status.phase = "Paused";
  if (!status.message.empty()) status.phase = api::kUpdateStopped;
  const bool is_halted = !status.phase.empty();
  for (size_t n = 0; n < fleet_.nodes.size(); ++n) {
    if (out_.nodes[n].plan != &plan) continue;
    continue_turn(n, is_halted);
    describe(n);
  }
  if (!is_halted) {
    start_turns(p, FleetNode::kCanary);
    start_turns(p, FleetNode::kSelected);
  }
  summarize(p);
}

// Advances or withdraws a turn. A node without one downloads.
void FleetPlanner::continue_turn(size_t n, bool is_halted) {
  const FleetNode& node = fleet_.nodes[n];
  const FleetPlan& plan = *out_.nodes[n].plan;
  api::UpdateOrder& order = out_.nodes[n].order;
  if (order.step >= UpdateStep::kFailed || is_committed(node, order)) return;
  if (is_halted) return set_step(order, UpdateStep::kHold);
  order.source = plan.source;
  const bool has_left = !node.is_ready && !node.report.is_changing_slots();
  if (!order.is_turn() || has_left || !plan.closed_window.empty() || !replica_obstacle(n).empty())
    return set_step(order, UpdateStep::kDownload);
  if (reported_state(node, order) != UpdateState::kInstalled) return;
  if (plan.drains && !node.is_cordoned) order.has_cordoned = true;
  if (plan.drains && order.step == UpdateStep::kInstall) {
    set_step(order, UpdateStep::kDrain);
    order.pods = node.pods;
  } else if (!plan.drains || node.pods.empty()) {
    set_step(order, UpdateStep::kReboot);
  }
}

void FleetPlanner::describe(size_t n) {
  const FleetNode& node = fleet_.nodes[n];
  NodeDecision& decision = out_.nodes[n];
  const api::UpdateOrder& order = decision.order;
  const auto set = [&](Rank rank, std::string_view state, std::string_view message) {
    decision.rank = rank;
    decision.state = state;
    decision.message = message;
  };
  const UpdateState state = reported_state(node, order);
  const std::string_view name = api::update_state_name(state);
  if (order.step >= UpdateStep::kUpdated) return set(Rank::kUpdated, "Updated", {});
  if (order.step == UpdateStep::kFailed) return set(Rank::kFailed, "Failed", order.failure);
  if (order.is_turn())
    return set(Rank::kActive, order.step == UpdateStep::kDrain ? "Draining" : name,
               turn_problem(node));
  if (!node.is_ready) return set(Rank::kProblem, "Offline", "it updates when it is Ready");
  if (order.step == UpdateStep::kHold) return set(Rank::kQueued, "Held", {});
  if (state == UpdateState::kNone)
    return set(Rank::kProblem, "Pending",
               node.report.state == UpdateState::kNone ? "no answer yet"
                                                       : "it is ending its previous attempt");
  if (!node.report.problem.empty()) return set(Rank::kProblem, name, node.report.problem);
  if (state != UpdateState::kDownloading) return set(Rank::kQueued, name, {});
  set(Rank::kDownloading, name, join({std::to_string(node.report.received_mib), " MiB"}));
}

// One updated canary stands for those that are offline. In each group the servers go first,
// because an agent may not be newer than its servers.
FleetPlanner::Gate FleetPlanner::find_gate(size_t p, char group) const {
  const FleetPlan& plan = fleet_.plans[p];
  Gate gate;
  bool is_proven = group == FleetNode::kCanary || !plan.has_canary;
  std::string_view offline_canary;
  std::string_view canary;
  for (size_t n = 0; n < fleet_.nodes.size(); ++n) {
    const FleetNode& node = fleet_.nodes[n];
    const NodeDecision& decision = out_.nodes[n];
    const bool is_updated = decision.plan == &plan && decision.rank == Rank::kUpdated;
    if (node.selection[p] == group) {
      if (node.is_server && !is_updated && node.report.state != UpdateState::kUnsupported)
        gate.for_agents = join({"waiting for the server ", node.name});
    } else if (node.selection[p] == FleetNode::kCanary) {
      is_proven = is_proven || is_updated;
      if (!is_updated) (node.is_ready || decision.is_busy ? canary : offline_canary) = node.name;
    }
  }
  if (!is_proven && canary.empty()) canary = offline_canary;
  if (!is_proven) gate.for_all = "spec.canary selects none of the plan's nodes";
  if (!canary.empty()) gate.for_all = join({"waiting for the canary ", canary});
  if (!plan.closed_window.empty()) gate.for_all = plan.closed_window;
  return gate;
}

void FleetPlanner::start_turns(size_t p, char group) {
  const FleetPlan& plan = fleet_.plans[p];
  const Gate gate = find_gate(p, group);
  int64_t turns = plan.concurrency;
  for (size_t n = 0; n < fleet_.nodes.size(); ++n) {
    if (!out_.nodes[n].is_busy) continue;
    if (out_.nodes[n].plan == &plan || plan_of(fleet_.nodes[n].order) == &plan) --turns;
    if (fleet_.nodes[n].is_server) turns = 0;
  }
  for (size_t n = 0; n < fleet_.nodes.size(); ++n) {
    const FleetNode& node = fleet_.nodes[n];
    NodeDecision& decision = out_.nodes[n];
    if (decision.plan != &plan || node.selection[p] != group || decision.rank != Rank::kQueued ||
        node.report.state != UpdateState::kDownloaded)
      continue;
    std::string& obstacle = decision.message = gate.for_all;
    if (obstacle.empty() && turns <= 0) obstacle = "waiting for its turn";
    if (obstacle.empty()) obstacle = node.is_server ? server_obstacle(n) : gate.for_agents;
    if (obstacle.empty()) obstacle = replica_obstacle(n);
    if (!obstacle.empty()) continue;
    set_step(decision.order, UpdateStep::kInstall);
    decision.is_busy = true;
    describe(n);
    turns = node.is_server ? 0 : turns - 1;
  }
}

// A server goes alone, since an agent's trial fails without the API. The reboot lock also covers
// servers that have no Node.
std::string FleetPlanner::server_obstacle(size_t n) const {
  for (size_t other = 0; other < fleet_.nodes.size(); ++other) {
    const FleetNode& node = fleet_.nodes[other];
    if (other == n) continue;
    if (out_.nodes[other].is_busy) return "waiting for its turn";
    if (node.is_server && !node.is_ready) return join({"the server ", node.name, " is down"});
  }
  return {};
}

std::string FleetPlanner::replica_obstacle(size_t n) const {
  for (const FleetReplica& replica : fleet_.replicas) {
    if (replica.node == n && (replica.is_needed || out_.nodes[replica.peer].is_busy))
      return join({"it has the only usable replica of the volume ", replica.volume});
  }
  return {};
}

void FleetPlanner::summarize(size_t p) {
  const FleetPlan& plan = fleet_.plans[p];
  PlanDecision& status = out_.plans[p];
  std::string conflict;
  size_t queued = SIZE_MAX;
  for (uint8_t rank = 0; rank <= static_cast<uint8_t>(Rank::kUpdated); ++rank) {
    for (size_t n = 0; n < fleet_.nodes.size(); ++n) {
      const NodeDecision& node = out_.nodes[n];
      if (fleet_.nodes[n].selection[p] == FleetNode::kUnselected || node.rank != Rank{rank})
        continue;
      ++status.nodes;
      if (node.plan != &plan) {
        conflict = join({fleet_.nodes[n].name, " belongs to the plan ", node.plan->name,
                         " until that is complete or deleted"});
      } else if (node.rank == Rank::kUpdated) {
        ++status.updated;
      } else {
        if (status.pending.size() < kPendingNodesMax) status.pending.push_back(n);
        if (node.rank == Rank::kQueued) queued = std::min(queued, n);
      }
    }
  }
  if (!status.phase.empty()) return;
  status.phase =
      status.nodes > 0 && status.updated == status.nodes ? api::kUpdateComplete : "Waiting";
  status.message = status.nodes == 0 ? "spec.nodeSelector selects no node" : conflict.c_str();
  if (status.pending.empty()) return;
  const auto mention = [&](size_t n) {
    const NodeDecision& node = out_.nodes[n];
    status.message += join({status.message.empty() ? "" : "; ", fleet_.nodes[n].name, ": ",
                            node.state, node.message.empty() ? "" : ": ", node.message});
  };
  mention(status.pending.front());
  const Rank first = out_.nodes[status.pending.front()].rank;
  if (first <= Rank::kDownloading) status.phase = "Progressing";
  if (first == Rank::kProblem && queued != SIZE_MAX) mention(queued);
}

}  // namespace

FleetDecision plan_fleet_update(const Fleet& fleet) {
  FleetDecision decision{std::vector<PlanDecision>(fleet.plans.size()),
                         std::vector<NodeDecision>(fleet.nodes.size())};
  FleetPlanner(fleet, decision).run();
  return decision;
}

}  // namespace coracle::controllers
