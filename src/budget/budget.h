// SPDX-License-Identifier: GPL-2.0-or-later
// Everything of one daemon that others can use up, each as a pool of shares.
#pragma once

#include <cstdint>

#include "budget/pool.h"
#include "budget/shares.h"

namespace coracle::budget {

inline constexpr size_t kMemoryBytesMin = size_t{16} << 20;
inline constexpr size_t kDefaultMemoryBytesMax = size_t{256} << 20;
// How long a request waits for memory before it is refused.
inline constexpr Duration kMemoryPatience = seconds(30);

// The default `memory-budget` of a daemon that may use `available_bytes`.
size_t default_memory_bytes(uint64_t available_bytes);

// Budget::request_bytes_max of such a daemon.
size_t request_bytes_max(uint64_t available_bytes);

// Budget::agent_bytes_max of such a daemon, unless its `memory-budget` was set.
size_t default_agent_bytes(uint64_t available_bytes);

struct Budget {
  explicit Budget(port::Clock& clock, size_t memory_bytes = kDefaultMemoryBytesMax);
  void write_metrics(metrics::Text& out) const;

  size_t agents_max() const;      // that a server takes
  void set_agents(size_t count);  // The reserves grow by what that many hold while they are idle.
  size_t agent_bytes_max = 0;     // by which the memory may grow

  // The most that one request may take while it is processed. It follows the memory that the daemon
  // really has, because a request may exceed the budget.
  size_t request_bytes_max = SIZE_MAX;

  // Whether the process can take `bytes` more now, beside all that it has, charged or not. This
  // asks the kernel, so it is only for large allocations.
  bool has_free_memory(uint64_t bytes) const;
  bool fits_when_idle(uint64_t bytes) const;  // whether it could in a daemon that holds nothing
  uint64_t process_bytes_max = 0;             // the RAM or the cgroup's limit
  bool (*process_fits_in)(uint64_t bytes) = nullptr;  // null: there is no such limit

  uint64_t (*heap_bytes)() = nullptr;  // asks the kernel; null: it is not known
  uint64_t measure_heap() const;       // It also updates the shares of the system and of requests.
  uint64_t held_bytes_max() const;     // of the heap, apart from requests and plans
  mutable Shares shares;
  uint32_t* memory_kills = nullptr;  // of this daemon, in a row; it outlives the process

  Pool memory;
  Pool connections;  // that have authenticated
  Pool reads;        // API requests in progress
  Pool writes;
  Pool heartbeats;  // writes of nodes to their Leases, which must not wait behind the others
  Pool watches;
  Pool outbound_calls;  // to webhooks and aggregated APIs
  Pool joins;           // in progress
  Pool reviews;         // of clients of the kubelet port, in progress
  Pool sessions;        // exec, attach and port-forward on the kubelet port, by the Pod's namespace
  Pool logs;            // likewise
  Pool probe_commands;  // that run, by the Pod's namespace
  Pool hook_commands;   // likewise
  Pool exec_commands;   // likewise
  Pool dns_queries;     // being forwarded, by the Pod's address
};

}  // namespace coracle::budget
