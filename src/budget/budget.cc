// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/budget.h"

#include <algorithm>

namespace coracle::budget {
namespace {

// The largest legal request head, and a few dozen connections, fit the part of one address.
constexpr size_t kUnauthenticatedBytesMin = size_t{3} << 20;

// What an idle agent holds on its server.
constexpr size_t kAgentBytes = 112 * 1024;
constexpr size_t kAgentWatches = 16;

constexpr uint64_t kOverheadBytes = uint64_t{4} << 20;  // code, page tables and socket buffers
constexpr uint64_t kIdleHeapBytes = uint64_t{4} << 20;

// `count` for each 16 MiB.
size_t scaled(size_t count, size_t memory_bytes) {
  return count * (memory_bytes >> 20) / (kMemoryBytesMin >> 20);
}

PoolLimits memory_limits(size_t bytes) {
  ASSERT(bytes >= kMemoryBytesMin);
  const size_t unauthenticated = std::max(kUnauthenticatedBytesMin, bytes / 16);
  const size_t reserve = bytes / 4;
  return {"memory", "memory", unauthenticated, bytes - unauthenticated - reserve, reserve, true};
}

}  // namespace

size_t default_memory_bytes(uint64_t available_bytes) {
  return static_cast<size_t>(
      std::clamp<uint64_t>(available_bytes / 8, kMemoryBytesMin, kDefaultMemoryBytesMax));
}

// The rest is for the daemon itself, the request's texts and other clients. The minimum lets the
// largest object be patched, and so lose its finalizers.
size_t request_bytes_max(uint64_t available_bytes) {
  constexpr uint64_t kMinimum = uint64_t{40} << 20;
  return static_cast<size_t>(std::clamp<uint64_t>(available_bytes / 8 * 5, kMinimum, SIZE_MAX));
}

size_t default_agent_bytes(uint64_t available_bytes) {
  constexpr uint64_t kOtherBytes = uint64_t{48} << 20;  // the kernel, the store and the base budget
  const uint64_t bytes = std::clamp(available_bytes, kOtherBytes, uint64_t{2} << 30);
  return static_cast<size_t>(std::min((bytes - kOtherBytes) / 10 * 7, bytes / 2));
}

// A lone owner gets two thirds of what its tier may use.
Budget::Budget(port::Clock& clock, size_t memory_bytes)
    : memory(clock, memory_limits(memory_bytes)),
      connections(
          clock,
          {"connections", "connections", 0, scaled(384, memory_bytes), scaled(128, memory_bytes)}),
      reads(clock, {"reads", "read requests in progress", 24, 72, 24}),
      writes(clock, {"writes", "write requests in progress", 12, 108, 36}),
      heartbeats(clock, {"heartbeats", "heartbeats in progress", 0, 0, 128}),
      watches(
          clock,
          {"watches", "open watches", 0, scaled(3072, memory_bytes), scaled(1024, memory_bytes)}),
      outbound_calls(clock, {"outbound_calls", "calls to webhooks in progress", 4, 36, 12}),
      joins(clock, {"joins", "join requests in progress", 48, 0, 0}),
      // All together stay below the limit of an agent's pending API calls, which heartbeats share.
      reviews(clock, {"reviews", "pending authorizations", 16, 16, 0}),
      sessions(clock, {"sessions", "streaming sessions", 0, 96, 0}),
      logs(clock, {"logs", "open log requests", 0, 96, 0}),
      // With the least memory, probes and hooks each take half of the children's share. The exec
      // commands of one namespace can take all of it.
      probe_commands(clock,
                     {"probe_commands", "commands of probes", 0, scaled(8, memory_bytes), 0}),
      hook_commands(clock, {"hook_commands", "commands of hooks", 0, scaled(8, memory_bytes), 0}),
      exec_commands(clock,
                    {"exec_commands", "commands of kubectl exec", 0, scaled(24, memory_bytes), 0}),
      dns_queries(clock, {"dns_queries", "DNS queries being forwarded", 192, 0, 0}) {}

bool Budget::has_free_memory(uint64_t bytes) const {
  if (process_fits_in == nullptr) return true;
  return bytes + kOverheadBytes < process_bytes_max &&
         process_fits_in(process_bytes_max - kOverheadBytes - bytes);
}

bool Budget::fits_when_idle(uint64_t bytes) const {
  return process_fits_in == nullptr || bytes + kOverheadBytes + kIdleHeapBytes <= process_bytes_max;
}

uint64_t Budget::measure_heap() const {
  const uint64_t heap = heap_bytes != nullptr ? heap_bytes() : 0;
  shares.set_used(Component::kRequests, memory.used());
  shares.set_heap(heap);
  return heap;
}

uint64_t Budget::held_bytes_max() const {
  uint64_t bytes = 0;
  for (const Component component : {Component::kSystem, Component::kStore, Component::kIndex,
                                    Component::kQueues, Component::kScheduler, Component::kObjects})
    bytes += shares.bytes_of(component);
  return bytes;
}

// Beyond agent_bytes_max they use the reserve, and then a part of what is meant for users.
size_t Budget::agents_max() const {
  return (agent_bytes_max + memory.limits().users) / kAgentBytes;
}

void Budget::set_agents(size_t count) {
  memory.set_extra_reserve(std::min(count * kAgentBytes, agent_bytes_max));
  connections.set_extra_reserve(count);
  watches.set_extra_reserve(count * kAgentWatches);
}

void Budget::write_metrics(metrics::Text& out) const {
  const Pool* const pools[] = {&memory,        &connections,   &reads,          &writes,
                               &heartbeats,    &watches,       &outbound_calls, &joins,
                               &reviews,       &sessions,      &logs,           &probe_commands,
                               &hook_commands, &exec_commands, &dns_queries};
  out.family("coracle_budget_limit", metrics::Type::kGauge,
             "What the owners of a tier may use together; bytes for memory, otherwise a count.");
  for (const Pool* pool : pools)
    pool->write_limits(out);
  out.family("coracle_budget_used", metrics::Type::kGauge, "What an owner uses of a resource.");
  for (const Pool* pool : pools)
    pool->write_shares(out);
  measure_heap();
  shares.write_metrics(out);
}

}  // namespace coracle::budget
