// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the node for another replica.
#pragma once

#include <map>
#include <string>

#include "controllers/controller.h"
#include "storage/api/replica_capacity.h"

namespace coracle::controllers {

class ReplicaPlacement {
 public:
  // For a replica of `bytes`, within the allowedTopologies of the StorageClass.
  ReplicaPlacement(const Now& now, std::string_view storage_class, int64_t bytes);

  const api::ReplicaCapacity& capacity() const { return capacity_; }
  Result<> check(const api::Object& node) const;
  // Makes choose() prefer nodes to which the claim's Pod could fail over. It reads the Pods of the
  // namespace.
  void consider_pod_of(const api::Object& claim);
  // The best node beside `peer`, which may be empty. The error says why none will do.
  Result<std::string> choose(std::string_view peer) const;

 private:
  const Now& now_;
  const int64_t bytes_;
  const api::ReplicaCapacity capacity_;
  json::Tree class_tree_;
  json::Node topologies_;
  api::ObjectRef pod_;
  std::map<std::string, int64_t> pod_replicas_;  // how many of the Pod's claims each node has
};

// Whether a change of a Node can change where replicas may go, or which of them are up.
bool concerns_replicas(const News& change);

}  // namespace coracle::controllers
