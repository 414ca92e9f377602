// SPDX-License-Identifier: GPL-2.0-or-later
// The names of Pods that wait beyond the scheduler's window, in a few bytes each.
#pragma once

#include <optional>
#include <string>

#include "base/packed_set.h"
#include "scheduler/board.h"

namespace coracle::scheduler {

// What places a Pod in a queue. None of it can change.
struct PodRank {
  PodName pod;
  int64_t priority = 0;
  Wall created;

  static PodRank of(const api::Object& pod);
};

// The highest priority comes first. Within it namespaces take turns, each with its oldest Pod.
class PodBacklog {
 public:
  void add(const PodRank& rank) { entries_.insert(encode(rank)); }
  bool remove(const PodRank& rank) { return !empty() && entries_.erase(encode(rank)); }
  bool contains(const PodRank& rank) const { return !empty() && entries_.contains(encode(rank)); }
  std::optional<PodName> take();
  bool has_priority_above(int64_t priority) const;

  bool empty() const { return entries_.empty(); }
  size_t size() const { return entries_.size(); }
  size_t bytes() const { return entries_.bytes(); }

 private:
  static std::string encode(const PodRank& rank);

  PackedSet entries_;
  std::string next_namespace_;  // or the first after it
};

}  // namespace coracle::scheduler
