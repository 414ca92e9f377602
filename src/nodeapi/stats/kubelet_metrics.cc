// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/kubelet_metrics.h"

#include "api/monitoring/certificate_metrics.h"
#include "api/monitoring/process_metrics.h"
#include "base/bytes.h"
#include "base/metrics.h"
#include "config/release.h"
#include "nodeapi/stats/kernel_stats.h"

namespace coracle::nodeapi {

namespace {

void write_pod_counts(const node::PodActors& pods, metrics::Text& out) {
  uint64_t running_pods = 0;
  std::map<node::RunState, uint64_t> containers;
  for (const auto& [uid, actor] : pods) {
    const node::PodRecord& record = actor->record();
    if (record.phase == node::Phase::kRunning || record.phase == node::Phase::kStopping)
      ++running_pods;
    for (const node::ContainerState& state : record.containers)
      ++containers[state.run];
  }
  out.gauge("kubelet_running_pods", "Pods that have a sandbox.", running_pods);
  out.family("kubelet_running_containers", metrics::Type::kGauge, "Containers by state.");
  out.sample("container_state=\"created\"", containers[node::RunState::kStarting]);
  out.sample("container_state=\"running\"", containers[node::RunState::kRunning]);
  out.sample("container_state=\"exited\"", containers[node::RunState::kTerminated]);
}

struct VolumeFamily {
  std::string_view name;
  uint64_t (*value)(const FileSystemStats& stats);
  std::string_view help;
};
constexpr VolumeFamily kVolumeFamilies[] = {
    {"kubelet_volume_stats_capacity_bytes", [](const FileSystemStats& s) { return s.space.total; },
     "Capacity of a claim."},
    {"kubelet_volume_stats_available_bytes",
     [](const FileSystemStats& s) { return s.space.available; }, "Free space of a claim."},
    {"kubelet_volume_stats_used_bytes", [](const FileSystemStats& s) { return s.used_bytes; },
     "Used space of a claim."},
    {"kubelet_volume_stats_inodes", [](const FileSystemStats& s) { return s.space.inodes; },
     "Inodes of a claim."},
    {"kubelet_volume_stats_inodes_free",
     [](const FileSystemStats& s) { return s.space.inodes_free; }, "Free inodes of a claim."},
    {"kubelet_volume_stats_inodes_used", [](const FileSystemStats& s) { return s.used_inodes; },
     "Used inodes of a claim."},
};

void write_volume_metrics(const node::PodActors& pods,
                          const StorageStats& all,
                          metrics::Text& out) {
  std::map<std::string, const FileSystemStats*> claims;  // by labels: Pods may share one
  for (const auto& [uid, actor] : pods) {
    const PodStorage* storage = all.find(uid);
    if (storage == nullptr) continue;
    for (const auto& [name, stats] : storage->volumes)
      claims[metrics::labels(
          {{"namespace", actor->record().ns}, {"persistentvolumeclaim", stats.claim}})] = &stats;
  }
  for (const VolumeFamily& family : kVolumeFamilies) {
    out.family(family.name, metrics::Type::kGauge, family.help);
    for (const auto& [labels, stats] : claims)
      out.sample(labels, family.value(*stats));
  }
}

void write_data_disk_metrics(const node::NodeContext& around,
                             const node::NodeHealth& health,
                             metrics::Text& out) {
  const std::string& directory = around.options.data_directory;
  out.gauge("coracle_data_disk_failing", "1 if the data disk does not take writes.",
            health.has_disk_problem());
  out.family("coracle_data_disk_written_bytes_total", metrics::Type::kCounter,
             "Bytes that all programs have written to the data directory's device since boot.");
  KernelStats kernel(around.ports.disk, around.options.cgroup_mount);
  if (const std::optional<IoStats> io = kernel.disk_of(directory))
    out.sample(metrics::labels({{"device", io->device}}), io->written_bytes);
  if (health.disk_blocks_callers()) return;
  const Result<port::Space> space = around.ports.disk.space(directory);
  if (!space) return;
  out.gauge("coracle_data_disk_size_bytes", "Size of the data disk.", space->total);
  out.gauge("coracle_data_disk_available_bytes", "Free space of the data disk.", space->available);
}

// Only the processor's sensors are read. Those of radios and batteries can take seconds.
void write_temperature_metrics(port::Disk& disk, metrics::Text& out) {
  out.family("coracle_temperature_celsius", metrics::Type::kGauge, "Temperature of the processor.");
  const Result<std::vector<std::string>> zones = disk.list("/sys/class/thermal");
  if (!zones) return;
  for (const std::string& zone : *zones) {
    const Result<std::string> text = disk.read_file(join({"/sys/class/thermal/", zone, "/type"}));
    const std::string type = text ? lower_case(*text) : "";
    const auto is_named = [&](std::string_view word) {
      return type.find(word) != std::string::npos;
    };
    if (std::ranges::none_of(split(std::string_view("cpu soc core pkg imx main bcm"), ' '),
                             is_named))
      continue;
    const Result<std::string> value = disk.read_file(join({"/sys/class/thermal/", zone, "/temp"}));
    // A Duration is written as a signed decimal fraction.
    if (const std::optional<int64_t> millis = value ? parse_signed(trim(*value)) : std::nullopt)
      out.sample(metrics::labels({{"zone", zone}}), milliseconds(*millis));
  }
}

}  // namespace

std::string kubelet_metrics(const node::Agent& agent, const StorageStats& claims) {
  const node::NodeContext& around = agent.context();
  metrics::Text out;
  api::write_build_info({around.options.kubelet_version, kRelease.version, kSource.commit,
                         join({"linux/", node::architecture()})},
                        out);
  api::write_process_metrics(around.ports.disk, out);
  api::write_certificate_metrics(out);
  api::write_kubelet_certificate_metrics(around.ports.clock.trusted(), out);
  out.family("kubelet_node_name", metrics::Type::kGauge, "The name of the node, in a label.");
  out.sample(metrics::labels({{"node", around.options.node_name}}), 1);
  write_pod_counts(agent.actors(), out);
  write_volume_metrics(agent.actors(), claims, out);
  write_data_disk_metrics(around, agent.health(), out);
  write_temperature_metrics(around.ports.disk, out);
  if (const int64_t available = node::memory_available(around.ports.disk); available >= 0) {
    out.gauge("coracle_memory_size_bytes", "Memory of the device.",
              static_cast<uint64_t>(node::memory_total(around.ports.disk)));
    out.gauge("coracle_memory_available_bytes", "Available memory of the device.",
              static_cast<uint64_t>(available));
  }
  agent.volumes().write_metrics(out);
  around.ports.budget.write_metrics(out);
  metrics::Family::write_all(metrics::Endpoint::kNode, out);
  return out.take();
}

std::string probe_metrics(const node::PodActors& pods) {
  metrics::Text out;
  out.family("prober_probe_total", metrics::Type::kCounter, "Probes of a container by result.");
  for (const auto& [uid, actor] : pods) {
    const node::PodRecord& record = actor->record();
    for (const std::unique_ptr<node::Probe>& probe : actor->probes()) {
      if (probe->container() >= record.containers.size()) continue;
      const std::string labels =
          metrics::labels({{"container", record.containers[probe->container()].name},
                           {"namespace", record.ns},
                           {"pod", record.name},
                           {"pod_uid", uid},
                           {"probe_type", node::probe_name(probe->type())}});
      out.sample(labels + ",result=\"successful\"", probe->successes());
      out.sample(labels + ",result=\"failed\"", probe->failures());
    }
  }
  return out.take();
}

}  // namespace coracle::nodeapi
