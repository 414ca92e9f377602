// SPDX-License-Identifier: GPL-2.0-or-later
// What the claims of one pod demand of a node (upstream plugins/volumebinding, volumezone,
// volumerestrictions): read from the state once a try.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/client.h"
#include "scheduler/board.h"
#include "scheduler/free_volumes.h"
#include "scheduler/storage_capacity.h"
#include "scheduler/volume_limits.h"
#include "storage/api/replication.h"

namespace coracle::scheduler {

class PodVolumes {
 public:
  PodVolumes(const Board& board, const Shape& pod);
  void assume_released_by(std::string_view node);

  // Why no node at all will do, as things are; empty: some may.
  const std::string& problem() const { return problem_; }
  // Why this node does not; null: it does.
  const char* unbindable(const NodeOffer& node) const;
  const char* out_of_zone(const NodeOffer& node) const;
  // A claim that one pod may have for itself is another's.
  bool is_taken() const { return taken_; }
  const VolumeLimits& limits() const { return limits_; }

  bool all_bound() const { return waiting_.empty(); }
  // What must be written so that the pod gets its volumes on this node.
  std::vector<api::Call> calls(const NodeOffer& node) const;
  // The node that was written down for a claim that still has no volume has been taken back.
  bool is_withdrawn(std::string_view node) const;

 private:
  struct Waiting {  // a claim that has no volume yet
    api::ObjectRef object;
    std::string selected;  // node
    bool makes = false;    // a provisioner would make one
    std::vector<NodeTerm> topologies;
    ProvisioningNodes provisioning;
    std::vector<Volume> reserved;  // for this claim
    mutable std::optional<FreeVolumes> free;
  };
  struct Zone {
    std::string key;
    std::string values;
  };

  void read_claim(const api::State& state, std::string_view ns, const ClaimNeed& need);
  void read_bound(const api::State& state, json::Node claim);
  void read_waiting(const api::State& state, const api::ObjectRef& object, json::Node claim);
  void read_class(const api::State& state, json::Node claim, Waiting& waiting);
  // For each claim that waits the volume it would get; null: one is made. False: there is none.
  bool match(const NodeOffer& node, std::vector<const Volume*>& chosen) const;

  VolumeLimits limits_;
  const size_t claims_;
  std::string problem_;
  bool missing_ = false;  // a bound volume does not exist
  bool taken_ = false;
  std::vector<Volume> bound_;
  std::vector<api::ReplicationRecord> replicated_;
  std::vector<Zone> zones_;
  std::vector<Waiting> waiting_;
};

}  // namespace coracle::scheduler
