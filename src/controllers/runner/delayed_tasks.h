// SPDX-License-Identifier: GPL-2.0-or-later
// The tasks that are to run at a later time.
#pragma once

#include <optional>

#include "base/packed_set.h"
#include "controllers/runner/task.h"

namespace coracle::controllers {

class DelayedTasks {
 public:
  void add(const Task& task, Mono at);  // The earliest of a task's times counts.
  void remove(const Task& task);
  std::optional<Mono> earliest() const;
  std::optional<Task> take_due(Mono now);
  size_t bytes() const { return by_time_.bytes() + by_task_.bytes(); }

 private:
  void erase(const std::string& task, const std::string& time);

  PackedSet by_time_;
  PackedSet by_task_;
};

}  // namespace coracle::controllers
