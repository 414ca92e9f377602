// SPDX-License-Identifier: GPL-2.0-or-later
// What the replicated volumes of a cluster leave for another replica.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "storage/api/replication.h"

namespace coracle::api {

class ReplicaCapacity {
 public:
  explicit ReplicaCapacity(const State& state);

  std::optional<int64_t> free_index() const;
  int64_t room_of(const Object& node) const;
  // Why the Node cannot take a replica of this size, even when it is ready; empty: it can.
  std::string obstacle(const Object& node, int64_t bytes) const;

 private:
  std::set<int64_t> indexes_;
  std::map<std::string, int64_t> replica_bytes_;  // by node
};

}  // namespace coracle::api
