// SPDX-License-Identifier: GPL-2.0-or-later
// Decides the next order of every node and the status of every UpdatePlan. It is a pure function,
// and sees all plans together because they share the servers and the replicated claims.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "update/api/node_update.h"

namespace coracle::controllers {

inline constexpr size_t kPendingNodesMax = 20;
inline constexpr Duration kDefaultUpdateTimeout = minutes(30);

struct FleetPlan {
  std::string name;
  api::UpdateAttempt attempt;
  std::string source;
  int64_t concurrency = 1;
  Duration timeout = kDefaultUpdateTimeout;
  bool drains = false;
  bool has_canary = false;
  bool is_paused = false;
  std::string closed_window;  // why no node may go now; empty: they may
  // From the stored status, if that is of the present revision:
  bool is_complete = false;
  std::string stop_reason;
};

struct FleetNode {
  static constexpr char kUnselected = '-', kSelected = 's', kCanary = 'c';

  std::string name;
  std::string selection;  // one of those characters for each plan
  bool is_server = false;
  bool is_ready = true;
  bool is_cordoned = false;
  api::UpdateOrder order;
  api::UpdateReport report;
  // Only during its turn:
  Duration time_in_step;
  std::string pods;           // that a drain has yet to remove, as in UpdateOrder::pods
  std::string drain_problem;  // names one of them
};

// One of the two replicas of a volume. The numbers are positions in Fleet::nodes.
struct FleetReplica {
  std::string volume;
  size_t node = 0;
  size_t peer = 0;
  bool is_needed = false;  // The peer could not serve the volume alone.
};

struct Fleet {
  std::vector<FleetPlan> plans;  // the oldest first
  std::vector<FleetNode> nodes;
  std::vector<FleetReplica> replicas;
  std::string now;  // for UpdateOrder::since
};

struct NodeDecision {
  // In the order in which a status lists nodes.
  enum class Rank : uint8_t { kFailed, kActive, kDownloading, kProblem, kQueued, kUpdated };

  api::UpdateOrder order;
  const FleetPlan* plan = nullptr;  // that the node belongs to
  bool is_busy = false;             // It is or may soon be down for an update.
  Duration time_left;               // for the present step of its turn
  Rank rank = Rank::kQueued;
  std::string_view state;
  std::string message;
};

struct PlanDecision {
  std::string_view phase;  // empty: the status stays as it is
  std::string message;
  int64_t nodes = 0;
  int64_t updated = 0;
  std::vector<size_t> pending;  // positions of up to kPendingNodesMax nodes
};

// The lists are parallel to those of the Fleet.
struct FleetDecision {
  std::vector<PlanDecision> plans;
  std::vector<NodeDecision> nodes;
};

FleetDecision plan_fleet_update(const Fleet& fleet);

}  // namespace coracle::controllers
