// SPDX-License-Identifier: GPL-2.0-or-later
// Which nodes can take another replica.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "api/storage/replication.h"
#include "controllers/controller.h"

namespace coracle::controllers {

class ReplicaPlacement {
 public:
  // For a replica of `bytes`, within the allowedTopologies of the StorageClass.
  ReplicaPlacement(const Now& now, std::string_view storage_class, int64_t bytes);

  std::optional<int64_t> free_index() const;
  Result<> check(const api::Object& node) const;
  // The node with the most room, other than `except`. The error says why none will do.
  Result<std::string> choose(std::string_view except) const;

 private:
  int64_t room_of(const api::Object& node) const;

  const Now& now_;
  const int64_t bytes_;
  json::Tree class_tree_;
  json::Node topologies_;
  std::set<int64_t> indexes_;
  std::map<std::string, int64_t> replica_bytes_;  // by node
};

// Whether a change of a Node can change where replicas may go, or which of them are up.
bool concerns_replicas(const News& change);

}  // namespace coracle::controllers
