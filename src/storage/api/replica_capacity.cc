// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/api/replica_capacity.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "api/quantity.h"
#include "api/relations.h"
#include "api/skim.h"

namespace coracle::api {

ReplicaCapacity::ReplicaCapacity(const State& state) {
  for_each_related(state, related(Relation::kVolumeOfDriver, {kReplicatedDriver}),
                   [this](const ObjectRef& volume) {
                     const std::optional<ReplicationRecord> record = replication_of(*volume);
                     if (!record) return;
                     indexes_.insert(record->index);
                     for (const Replica& replica : record->replicas) {
                       int64_t& sum = replica_bytes_[replica.node];
                       sum = capped_sum(sum, record->file_system_bytes);
                     }
                   });
}

std::optional<int64_t> ReplicaCapacity::free_index() const {
  for (int64_t index = 0; index < kReplicatedVolumesMax; ++index) {
    if (!indexes_.contains(index)) return index;
  }
  return std::nullopt;
}

int64_t ReplicaCapacity::room_of(const Object& node) const {
  const auto taken = replica_bytes_.find(std::string(node.name()));
  return quantity_value(skim(node.text(), {"status", "allocatable", "ephemeral-storage"}))
             .value_or(0) -
         (taken == replica_bytes_.end() ? 0 : taken->second);
}

std::string ReplicaCapacity::obstacle(const Object& node, int64_t bytes) const {
  if (std::string missing = replication_obstacle(node); !missing.empty()) return missing;
  if (const int64_t room = std::max<int64_t>(room_of(node), 0); room < bytes)
    return "its data disk is too small: " + std::to_string(room >> 20) + "Mi are left for replicas";
  json::Tree tree;
  return is_behind_nat(node.parse(tree)) ? "it is behind NAT" : "";
}

}  // namespace coracle::api
