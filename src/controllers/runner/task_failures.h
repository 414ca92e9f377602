// SPDX-License-Identifier: GPL-2.0-or-later
// How often in a row the plans of each task have failed, and what the API refused.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/packed_set.h"
#include "controllers/runner/task.h"

namespace coracle::controllers {

class TaskFailures {
 public:
  // Returns the number of failures. If many tasks fail, only some keep their refusals.
  uint32_t add(const Task& task, std::optional<Refusal> refusal);
  void clear(const Task& task);
  bool contains(const Task& task) const;
  const Refusal* refusal_of(const Task& task) const;  // null: none is known
  // Each is retried every minute, so their number is limited. A namespace with few has a reserve.
  bool has_room_for(const Task& task, size_t bytes_max) const;
  bool is_among_many(const Task& task) const;  // failures of its namespace
  size_t size() const { return counts_.size(); }
  size_t bytes() const { return counts_.bytes() + refusal_bytes_; }

 private:
  PackedSet counts_;  // the task, and one byte
  std::map<Task, Refusal> refusals_;
  size_t refusal_bytes_ = 0;
};

}  // namespace coracle::controllers
