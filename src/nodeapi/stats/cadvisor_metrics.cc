// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/cadvisor_metrics.h"

#include "base/bytes.h"
#include "base/metrics.h"
#include "node/logs/log_links.h"

namespace coracle::nodeapi {

namespace {

using metrics::Type;

// The node, a Pod or a container.
struct LabelledGroup {
  std::string labels;
  const CgroupStats& stats;
  std::span<const InterfaceStats> interfaces;
  const ContainerSample* container = nullptr;
};

enum class Scope : uint8_t { kAll, kContainers, kLimitedContainers };

struct CgroupFamily {
  std::string_view name;  // one that ends in _total is a counter
  uint64_t CgroupStats::*value;
  Scope scope;
  std::string_view help;
};
constexpr CgroupFamily kCgroupFamilies[] = {
    {"container_cpu_usage_seconds_total", &CgroupStats::cpu, Scope::kAll, "CPU time."},
    {"container_cpu_user_seconds_total", &CgroupStats::cpu_user, Scope::kContainers,
     "CPU time in user mode."},
    {"container_cpu_system_seconds_total", &CgroupStats::cpu_system, Scope::kContainers,
     "CPU time in the kernel."},
    {"container_cpu_cfs_periods_total", &CgroupStats::periods, Scope::kLimitedContainers,
     "Elapsed periods of the CPU limit."},
    {"container_cpu_cfs_throttled_periods_total", &CgroupStats::throttled_periods,
     Scope::kLimitedContainers, "Periods in which the CPU limit was reached."},
    {"container_cpu_cfs_throttled_seconds_total", &CgroupStats::throttled,
     Scope::kLimitedContainers, "Time spent throttled."},
    {"container_memory_usage_bytes", &CgroupStats::memory, Scope::kAll, "Memory with all cache."},
    {"container_memory_working_set_bytes", &CgroupStats::working_set, Scope::kAll,
     "Memory without inactive cache."},
    {"container_memory_rss", &CgroupStats::rss, Scope::kContainers, "Anonymous memory in bytes."},
    {"container_memory_cache", &CgroupStats::cache, Scope::kContainers, "Page cache in bytes."},
    {"container_memory_swap", &CgroupStats::swap, Scope::kContainers, "Swap in bytes."},
    {"container_oom_events_total", &CgroupStats::oom_kills, Scope::kContainers,
     "Processes killed for lack of memory."},
    {"container_threads", &CgroupStats::threads, Scope::kContainers, "Running threads."},
};

template <class Stats>
struct DeviceCounter {
  std::string_view name;
  uint64_t Stats::*value;
  std::string_view help;
};
constexpr DeviceCounter<IoStats> kIoCounters[] = {
    {"container_fs_reads_total", &IoStats::reads, "Completed reads."},
    {"container_fs_writes_total", &IoStats::writes, "Completed writes."},
    {"container_fs_reads_bytes_total", &IoStats::read_bytes, "Bytes read."},
    {"container_fs_writes_bytes_total", &IoStats::written_bytes, "Bytes written."},
};
constexpr DeviceCounter<InterfaceStats> kInterfaceCounters[] = {
    {"container_network_receive_bytes_total", &InterfaceStats::received_bytes, "Bytes received."},
    {"container_network_receive_packets_total", &InterfaceStats::received_packets,
     "Packets received."},
    {"container_network_receive_errors_total", &InterfaceStats::receive_errors, "Receive errors."},
    {"container_network_receive_packets_dropped_total", &InterfaceStats::receive_drops,
     "Received packets that were dropped."},
    {"container_network_transmit_bytes_total", &InterfaceStats::sent_bytes, "Bytes sent."},
    {"container_network_transmit_packets_total", &InterfaceStats::sent_packets, "Packets sent."},
    {"container_network_transmit_errors_total", &InterfaceStats::send_errors, "Transmit errors."},
    {"container_network_transmit_packets_dropped_total", &InterfaceStats::send_drops,
     "Outgoing packets that were dropped."},
};

// An absent label equals an empty one, which cAdvisor would write.
std::vector<LabelledGroup> labelled_groups(const NodeSample& sample) {
  std::vector<LabelledGroup> groups;
  groups.push_back({metrics::labels({{"id", "/"}}), sample.stats, sample.interfaces});
  for (const PodSample& pod : sample.pods) {
    const node::PodRecord& record = *pod.record;
    groups.push_back(
        {metrics::labels({{"id", pod.cgroup}, {"namespace", record.ns}, {"pod", record.name}}),
         pod.stats, pod.interfaces});
    for (const ContainerSample& each : pod.containers) {
      const node::ContainerState& state = *each.state;
      groups.push_back(
          {metrics::labels(
               {{"container", state.name},
                {"id", each.cgroup},
                {"image", state.image},
                {"name", node::bare_container_id(record, state, state.attempt, state.runtime_id)},
                {"namespace", record.ns},
                {"pod", record.name}}),
           each.stats,
           {},
           &each});
    }
  }
  return groups;
}

bool is_in_scope(const LabelledGroup& group, Scope scope) {
  if (scope == Scope::kAll) return true;
  return group.container != nullptr &&
         (scope == Scope::kContainers || group.container->limits.cpu_limit_millis > 0);
}

void write_cgroup_families(const std::vector<LabelledGroup>& groups, metrics::Text& out) {
  for (const CgroupFamily& family : kCgroupFamilies) {
    out.family(family.name, family.name.ends_with("_total") ? Type::kCounter : Type::kGauge,
               family.help);
    for (const LabelledGroup& group : groups) {
      if (!is_in_scope(group, family.scope)) continue;
      const uint64_t value = group.stats.*family.value;
      if (family.value == &CgroupStats::cpu) {
        out.sample(group.labels + ",cpu=\"total\"", nanoseconds(static_cast<int64_t>(value)));
      } else if (family.name.ends_with("_seconds_total")) {
        out.sample(group.labels, nanoseconds(static_cast<int64_t>(value)));
      } else {
        out.sample(group.labels, value);
      }
    }
  }
}

void write_device_counters(const std::vector<LabelledGroup>& groups, metrics::Text& out) {
  for (const auto& counter : kIoCounters) {
    out.family(counter.name, Type::kCounter, counter.help);
    for (const LabelledGroup& group : groups) {
      for (const IoStats& io : group.stats.io)
        out.sample(join({group.labels, ",", metrics::labels({{"device", io.device}})}),
                   io.*counter.value);
    }
  }
  for (const auto& counter : kInterfaceCounters) {
    out.family(counter.name, Type::kCounter, counter.help);
    for (const LabelledGroup& group : groups) {
      for (const InterfaceStats& link : group.interfaces)
        out.sample(join({group.labels, ",", metrics::labels({{"interface", link.name}})}),
                   link.*counter.value);
    }
  }
}

struct SpecFamily {
  std::string_view name;
  int64_t (*value)(const ContainerSample& container, Wall now);
  Scope scope;
  std::string_view help;
};
constexpr SpecFamily kSpecFamilies[] = {
    {"container_last_seen", [](const ContainerSample&, Wall now) { return now.seconds(); },
     Scope::kContainers, "When the container was last seen."},
    {"container_start_time_seconds",
     [](const ContainerSample& c, Wall) { return c.state->started.seconds(); }, Scope::kContainers,
     "When the container started."},
    {"container_spec_cpu_period", [](const ContainerSample&, Wall) { return node::kCpuPeriod; },
     Scope::kContainers, "Period of the CPU limit in microseconds."},
    {"container_spec_cpu_quota",
     [](const ContainerSample& c, Wall) { return node::cpu_quota(c.limits.cpu_limit_millis); },
     Scope::kLimitedContainers, "CPU time of a period in microseconds."},
    {"container_spec_cpu_shares",
     [](const ContainerSample& c, Wall) { return node::cpu_shares(c.limits.cpu_request_millis); },
     Scope::kContainers, "CPU request in 1024ths of a core."},
    {"container_spec_memory_limit_bytes",
     [](const ContainerSample& c, Wall) { return c.limits.memory_bytes; }, Scope::kContainers,
     "Memory limit; 0 for none."},
};

}  // namespace

std::string cadvisor_metrics(const NodeSample& sample, const node::Machine& machine) {
  const std::vector<LabelledGroup> groups = labelled_groups(sample);
  metrics::Text out;
  write_cgroup_families(groups, out);
  write_device_counters(groups, out);
  for (const SpecFamily& family : kSpecFamilies) {
    out.family(family.name, Type::kGauge, family.help);
    for (const LabelledGroup& group : groups) {
      if (is_in_scope(group, family.scope))
        out.sample(group.labels, static_cast<uint64_t>(family.value(*group.container, sample.at)));
    }
  }
  out.gauge("machine_cpu_cores", "Logical processors.", static_cast<uint64_t>(machine.cpus));
  out.gauge("machine_memory_bytes", "Memory.", static_cast<uint64_t>(machine.memory_bytes));
  return out.take();
}

}  // namespace coracle::nodeapi
