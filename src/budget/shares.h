// SPDX-License-Identifier: GPL-2.0-or-later
// How a daemon divides its RAM among its components (D26).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "base/metrics.h"

namespace coracle::budget {

enum class Component : uint8_t {
  kSystem,
  kRequests,
  kStore,
  kIndex,
  kPlans,
  kQueues,
  kScheduler,
  kObjects,
  kChildren
};

struct ShareRow {
  std::string_view name;
  uint8_t of_server;  // in parts of kShareParts
  uint8_t of_agent;
};
inline constexpr size_t kShareParts = 64;

// In the order of Component.
inline constexpr ShareRow kShareRows[] = {
    {"system", 8, 16},     // code, the kernel's tables, Pods' actors, and all that is not measured
    {"requests", 16, 16},  // the memory-budget
    {"store", 9, 0},       // the history of watches, and rows that are not flushed yet
    {"index", 8, 0},       // of relations
    {"plans", 10, 0},      // what one controller has read
    {"queues", 2, 0},      // of the controllers
    {"scheduler", 3, 0},   // also what the controllers keep of Nodes
    {"objects", 0, 24},    // an agent's cache
    {"children", 8, 8},    // plugins, commands and probes
};

class Shares {
 public:
  void divide(uint64_t ram_bytes, bool is_server);
  size_t bytes_of(Component component) const;  // SIZE_MAX before divide()
  void set_used(Component component, size_t bytes) {
    used_[static_cast<size_t>(component)] = bytes;
  }
  size_t used_by(Component component) const { return used_[static_cast<size_t>(component)]; }
  // The system has what the others leave of the process's heap.
  void set_heap(uint64_t heap_bytes);
  const ShareRow& furthest_over_share() const;
  void write_metrics(metrics::Text& out) const;

 private:
  uint64_t ram_bytes_ = 0;
  bool is_server_ = false;
  std::array<size_t, std::size(kShareRows)> used_{};
};

// What child processes take, as measured on x86-64 with their page tables.
inline constexpr size_t kContainerCommandBytes = size_t{512} << 10;  // the runtime's process
inline constexpr size_t kRemoteCommandBytes = size_t{1} << 20;
inline constexpr size_t kPluginBytes = size_t{3} << 20;  // the network plugins of one Pod

// Counts a child process in its share while this exists.
class ChildCharge {
 public:
  ChildCharge(Shares& shares, size_t bytes) : shares_(shares), bytes_(bytes) {
    shares.set_used(Component::kChildren, shares.used_by(Component::kChildren) + bytes);
  }
  ~ChildCharge() {
    shares_.set_used(Component::kChildren, shares_.used_by(Component::kChildren) - bytes_);
  }
  ChildCharge(const ChildCharge&) = delete;
  ChildCharge& operator=(const ChildCharge&) = delete;

 private:
  Shares& shares_;
  const size_t bytes_;
};

}  // namespace coracle::budget
