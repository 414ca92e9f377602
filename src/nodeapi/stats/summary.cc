// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/summary.h"

#include <algorithm>

#include "api/monitoring/process_metrics.h"
#include "api/quantity.h"
#include "json/writer.h"

namespace coracle::nodeapi {

namespace {

class SummaryWriter {
 public:
  explicit SummaryWriter(const SummarySources& sources)
      : around_(sources.around),
        health_(sources.health),
        sample_(sources.sample),
        storage_(sources.storage),
        meter_(sources.meter),
        time_(rfc3339(sample_.at)) {}
  std::string text();

 private:
  void number(std::string_view name, uint64_t value) {
    out_.member(name, static_cast<int64_t>(value));
  }
  void open(std::string_view name) {
    out_.key(name);
    out_.begin_object();
  }
  void open_timed(std::string_view name) {
    open(name);
    out_.member("time", std::string_view(time_));
  }
  void open_list(std::string_view name) {
    out_.key(name);
    out_.begin_array();
  }
  void write_usage(const std::string& key, const CgroupStats& stats, Wall started, int64_t limit);
  void write_interface(const InterfaceStats& link);
  void write_network(const std::vector<InterfaceStats>& links, std::string_view main);
  void write_space(const FileSystemStats& stats);
  void write_file_system(std::string_view name, const FileSystemStats& stats);
  void write_system_containers(const api::ProcessStats& process);
  void write_node_storage();
  void write_node();
  void write_container(const ContainerSample& container, const PodStorage* storage);
  void write_pod_storage(const node::PodRecord& record, const PodStorage& storage);
  void write_pod(const PodSample& pod);

  const node::NodeContext& around_;
  const node::NodeHealth& health_;
  const NodeSample& sample_;
  const StorageStats& storage_;
  node::CpuMeter& meter_;
  const std::string time_;
  std::string text_;
  json::Writer out_{text_};
};

// `key` names the counter for the meter. A memory limit of 0 is none.
void SummaryWriter::write_usage(const std::string& key,
                                const CgroupStats& stats,
                                Wall started,
                                int64_t limit) {
  out_.member("startTime", std::string_view(rfc3339(started)));
  open_timed("cpu");
  number("usageNanoCores", meter_.rate(key, stats.cpu, sample_.at - started));
  number("usageCoreNanoSeconds", stats.cpu);
  out_.end_object();
  open_timed("memory");
  if (const auto most = static_cast<uint64_t>(limit); limit > 0)
    number("availableBytes", most - std::min(stats.working_set, most));
  number("usageBytes", stats.memory);
  number("workingSetBytes", stats.working_set);
  number("rssBytes", stats.rss);
  number("pageFaults", stats.page_faults);
  number("majorPageFaults", stats.major_page_faults);
  out_.end_object();
  open_timed("swap");
  number("swapUsageBytes", stats.swap);
  out_.end_object();
}

void SummaryWriter::write_interface(const InterfaceStats& link) {
  out_.member("name", std::string_view(link.name));
  number("rxBytes", link.received_bytes);
  number("rxErrors", link.receive_errors);
  number("txBytes", link.sent_bytes);
  number("txErrors", link.send_errors);
}

void SummaryWriter::write_network(const std::vector<InterfaceStats>& links, std::string_view main) {
  if (links.empty()) return;
  open_timed("network");
  const auto found = std::ranges::find(links, main, &InterfaceStats::name);
  write_interface(found == links.end() ? links.front() : *found);
  open_list("interfaces");
  for (const InterfaceStats& link : links) {
    out_.begin_object();
    write_interface(link);
    out_.end_object();
  }
  out_.end_array();
  out_.end_object();
}

void SummaryWriter::write_space(const FileSystemStats& stats) {
  out_.member("time", std::string_view(time_));
  number("availableBytes", stats.space.available);
  number("capacityBytes", stats.space.total);
  number("usedBytes", stats.used_bytes);
  number("inodesFree", stats.space.inodes_free);
  number("inodes", stats.space.inodes);
  number("inodesUsed", stats.used_inodes);
}

void SummaryWriter::write_file_system(std::string_view name, const FileSystemStats& stats) {
  open(name);
  write_space(stats);
  out_.end_object();
}

void SummaryWriter::write_system_containers(const api::ProcessStats& process) {
  open_list("systemContainers");
  out_.begin_object();
  out_.member("name", "kubelet");
  const CgroupStats own{.cpu = static_cast<uint64_t>(process.cpu.ns),
                        .memory = process.resident_bytes,
                        .working_set = process.resident_bytes,
                        .rss = process.resident_bytes};
  write_usage("kubelet", own, process.started, 0);
  out_.end_object();
  out_.begin_object();
  out_.member("name", "pods");
  const KernelStats kernel(around_.ports.disk, around_.options.cgroup_mount);
  write_usage("pods", kernel.totals("/" + around_.options.cgroup_parent), process.booted,
              around_.machine.memory_bytes - around_.options.reserved_memory_bytes);
  out_.end_object();
  out_.end_array();
}

// Images and containers share the file system of the data directory.
void SummaryWriter::write_node_storage() {
  if (health_.disk_blocks_callers()) return;
  const Result<port::Space> space = around_.ports.disk.space(around_.options.data_directory);
  if (!space) return;
  const FileSystemStats stats = file_system_stats(*space);
  write_file_system("fs", stats);
  open("runtime");
  write_file_system("imageFs", stats);
  write_file_system("containerFs", stats);
  out_.end_object();
}

void SummaryWriter::write_node() {
  port::Disk& disk = around_.ports.disk;
  const api::ProcessStats process = api::read_own_process(disk);
  open("node");
  out_.member("nodeName", std::string_view(around_.options.node_name));
  write_system_containers(process);
  write_usage({}, sample_.stats, process.booted, around_.machine.memory_bytes);
  std::string uplink = "eth0";
  if (const auto addresses = around_.ports.links.addresses(); addresses && !addresses->empty())
    uplink = addresses->front().link;
  write_network(sample_.interfaces, uplink);
  write_node_storage();
  const node::ProcessIds ids = node::process_ids(disk);
  open_timed("rlimit");
  number("maxpid", ids.most);
  number("curproc", ids.used);
  out_.end_object();
  out_.end_object();
}

void SummaryWriter::write_container(const ContainerSample& container, const PodStorage* storage) {
  const node::ContainerState& state = *container.state;
  out_.begin_object();
  out_.member("name", std::string_view(state.name));
  write_usage(container.cgroup, container.stats, state.started, container.limits.memory_bytes);
  if (storage != nullptr) {
    if (const auto root = storage->roots.find(state.name); root != storage->roots.end())
      write_file_system("rootfs", root->second);
    if (const auto logs = storage->logs.find(state.name); logs != storage->logs.end())
      write_file_system("logs", logs->second);
  }
  out_.end_object();
}

void SummaryWriter::write_pod_storage(const node::PodRecord& record, const PodStorage& storage) {
  FileSystemStats ephemeral;
  for (const PodStorage::ByName* among : {&storage.roots, &storage.logs, &storage.volumes}) {
    for (const auto& [name, stats] : *among) {
      if (!stats.claim.empty()) continue;
      ephemeral.space = stats.space;
      ephemeral.used_bytes += stats.used_bytes;
      ephemeral.used_inodes += stats.used_inodes;
    }
  }
  write_file_system("ephemeral-storage", ephemeral);
  if (storage.volumes.empty()) return;
  open_list("volume");
  for (const auto& [name, stats] : storage.volumes) {
    out_.begin_object();
    write_space(stats);
    out_.member("name", std::string_view(name));
    if (!stats.claim.empty()) {
      open("pvcRef");
      out_.member("name", std::string_view(stats.claim));
      out_.member("namespace", std::string_view(record.ns));
      out_.end_object();
    }
    out_.end_object();
  }
  out_.end_array();
}

void SummaryWriter::write_pod(const PodSample& pod) {
  const node::PodRecord& record = *pod.record;
  const PodStorage* storage = storage_.find(record.uid);
  out_.begin_object();
  open("podRef");
  out_.member("name", std::string_view(record.name));
  out_.member("namespace", std::string_view(record.ns));
  out_.member("uid", std::string_view(record.uid));
  out_.end_object();
  uint64_t threads = 0;
  int64_t limit = 0;
  bool is_limited = true;
  open_list("containers");
  for (const ContainerSample& container : pod.containers) {
    write_container(container, storage);
    threads += container.stats.threads;
    limit = api::capped_sum(limit, container.limits.memory_bytes);
    is_limited = is_limited && container.limits.memory_bytes > 0;
  }
  out_.end_array();
  write_usage(pod.cgroup, pod.stats, record.started, is_limited ? limit : 0);
  write_network(pod.interfaces, "eth0");
  if (storage != nullptr) write_pod_storage(record, *storage);
  open("process_stats");
  number("process_count", threads);
  out_.end_object();
  out_.end_object();
}

std::string SummaryWriter::text() {
  meter_.begin(around_.ports.clock.now());
  out_.begin_object();
  write_node();
  open_list("pods");
  for (const PodSample& pod : sample_.pods)
    write_pod(pod);
  out_.end_array();
  out_.end_object();
  meter_.end();
  return std::move(text_);
}

}  // namespace

std::string full_summary(const SummarySources& sources) {
  return SummaryWriter(sources).text();
}

}  // namespace coracle::nodeapi
