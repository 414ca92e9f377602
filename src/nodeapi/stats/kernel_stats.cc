// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/kernel_stats.h"

#include <algorithm>

#include "api/monitoring/process_metrics.h"
#include "base/bytes.h"
#include "node/host/machine.h"

namespace coracle::nodeapi {

namespace {

using api::keyed_number;

constexpr uint64_t kNanosPerMicro = 1000;
constexpr uint64_t kSectorBytes = 512;

uint64_t only_number(std::string_view text) {
  return parse_unsigned(trim(text)).value_or(0);
}

// mountinfo writes a blank, tab, newline or backslash as \ooo.
std::string unescape_mount_point(std::string_view text) {
  std::string path;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\' || at + 3 >= text.size()) {
      path += text[at];
      continue;
    }
    path += static_cast<char>((text[at + 1] - '0') * 64 + (text[at + 2] - '0') * 8 + text[at + 3] -
                              '0');
    at += 3;
  }
  return path;
}

}  // namespace

KernelStats::KernelStats(port::Disk& disk, std::string cgroup_mount)
    : disk_(disk),
      mount_(std::move(cgroup_mount)),
      is_unified_(disk.stat(mount_ + "/cgroup.controllers").has_value()) {}

std::string KernelStats::read(std::string_view controller,
                              const std::string& path,
                              std::string_view file) const {
  return api::read_kernel_file(disk_, join({mount_, is_unified_ ? "" : "/",
                                            is_unified_ ? "" : controller, path, "/", file}));
}

uint64_t KernelStats::cpu_time(const std::string& path) const {
  if (is_unified_) return keyed_number(read({}, path, "cpu.stat"), "usage_usec") * kNanosPerMicro;
  return only_number(read("cpuacct", path, "cpuacct.usage"));
}

CgroupStats KernelStats::totals(const std::string& path) const {
  CgroupStats stats;
  const std::string memory = read("memory", path, "memory.stat");
  const auto counter = [&](std::string_view version1, std::string_view version2) {
    return keyed_number(memory, is_unified_ ? version2 : version1);
  };
  stats.memory =
      only_number(read("memory", path, is_unified_ ? "memory.current" : "memory.usage_in_bytes"));
  stats.working_set =
      stats.memory - std::min(stats.memory, counter("total_inactive_file", "inactive_file"));
  stats.rss = counter("total_rss", "anon");
  stats.cache = counter("total_cache", "file");
  stats.page_faults = counter("total_pgfault", "pgfault");
  stats.major_page_faults = counter("total_pgmajfault", "pgmajfault");
  if (!is_unified_) {
    stats.swap = keyed_number(memory, "total_swap");
    stats.cpu = cpu_time(path);
    return stats;
  }
  stats.swap = only_number(read({}, path, "memory.swap.current"));
  const std::string cpu = read({}, path, "cpu.stat");
  stats.cpu = keyed_number(cpu, "usage_usec") * kNanosPerMicro;
  stats.cpu_user = keyed_number(cpu, "user_usec") * kNanosPerMicro;
  stats.cpu_system = keyed_number(cpu, "system_usec") * kNanosPerMicro;
  stats.periods = keyed_number(cpu, "nr_periods");
  stats.throttled_periods = keyed_number(cpu, "nr_throttled");
  stats.throttled = keyed_number(cpu, "throttled_usec") * kNanosPerMicro;
  return stats;
}

CgroupStats KernelStats::container(const std::string& path, bool has_cpu_limit) {
  CgroupStats stats = totals(path);
  stats.threads = only_number(read("pids", path, "pids.current"));
  stats.oom_kills = keyed_number(
      read("memory", path, is_unified_ ? "memory.events" : "memory.oom_control"), "oom_kill");
  stats.io = read_io(path);
  if (is_unified_) return stats;
  const std::string ticks = read("cpuacct", path, "cpuacct.stat");
  stats.cpu_user = keyed_number(ticks, "user") * uint64_t{api::kKernelTick.ns};
  stats.cpu_system = keyed_number(ticks, "system") * uint64_t{api::kKernelTick.ns};
  if (!has_cpu_limit) return stats;
  const std::string cpu = read("cpu", path, "cpu.stat");
  stats.periods = keyed_number(cpu, "nr_periods");
  stats.throttled_periods = keyed_number(cpu, "nr_throttled");
  stats.throttled = keyed_number(cpu, "throttled_time");
  return stats;
}

// Version 2: "8:0 rbytes=1 wbytes=2 rios=3 wios=4 ...". Version 1: "8:0 Read 1", in two files.
// Devices that the group has not used are left out.
std::vector<IoStats> KernelStats::read_io(const std::string& path) {
  std::vector<IoStats> all;
  const std::string bytes =
      read("blkio", path, is_unified_ ? "io.stat" : "blkio.throttle.io_service_bytes");
  std::string operations;
  for (const std::string_view line : split(bytes, '\n')) {
    const std::string_view device = line.substr(0, line.find(' '));
    IoStats stats;
    if (is_unified_) {
      std::string keyed(line);
      std::ranges::replace(keyed, ' ', '\n');
      std::ranges::replace(keyed, '=', ' ');
      stats = {{},
               keyed_number(keyed, "rios"),
               keyed_number(keyed, "wios"),
               keyed_number(keyed, "rbytes"),
               keyed_number(keyed, "wbytes")};
    } else if (line.substr(device.size()).starts_with(" Total ") && !line.ends_with(" 0")) {
      if (operations.empty()) operations = read("blkio", path, "blkio.throttle.io_serviced");
      const std::string reads = join({device, " Read"});
      const std::string writes = join({device, " Write"});
      stats = {{},
               keyed_number(operations, reads),
               keyed_number(operations, writes),
               keyed_number(bytes, reads),
               keyed_number(bytes, writes)};
    }
    if (stats.reads == 0 && stats.writes == 0) continue;
    stats.device = device_name(device);
    all.push_back(std::move(stats));
  }
  return all;
}

const std::string& KernelStats::device_name(std::string_view numbers) {
  constexpr std::string_view kKey = "DEVNAME=";
  const auto [known, is_new] = device_names_.try_emplace(std::string(numbers), numbers);
  if (!is_new) return known->second;
  const std::string text =
      api::read_kernel_file(disk_, join({"/sys/dev/block/", numbers, "/uevent"}));
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with(kKey)) known->second = join({"/dev/", line.substr(kKey.size())});
  }
  return known->second;
}

// The working set is what the eviction threshold and `kubectl top node` count as used.
CgroupStats KernelStats::machine() const {
  const std::string memory = api::read_kernel_file(disk_, "/proc/meminfo");
  const auto bytes = [&](std::string_view key) { return keyed_number(memory, key) * 1024; };
  const auto used = [&](std::string_view total, std::string_view free) {
    return bytes(total) - std::min(bytes(total), bytes(free));
  };
  const std::string events = api::read_kernel_file(disk_, "/proc/vmstat");
  CgroupStats stats;
  stats.cpu = node::cpu_time_ns(disk_);
  stats.working_set = used("MemTotal:", "MemAvailable:");
  stats.memory = std::max(used("MemTotal:", "MemFree:"), stats.working_set);
  stats.rss = bytes("AnonPages:");
  stats.cache = bytes("Cached:");
  stats.swap = used("SwapTotal:", "SwapFree:");
  stats.page_faults = keyed_number(events, "pgfault");
  stats.major_page_faults = keyed_number(events, "pgmajfault");
  return stats;
}

// "  eth0: bytes packets errs drop fifo frame compressed multicast bytes packets errs drop ..."
std::vector<InterfaceStats> KernelStats::interfaces(const std::string& process) const {
  std::vector<InterfaceStats> all;
  const std::string text = api::read_kernel_file(disk_, join({"/proc/", process, "/net/dev"}));
  for (const std::string_view line : split(text, '\n')) {
    const size_t colon = line.rfind(':');
    if (colon == line.npos || trim(line.substr(0, colon)) == "lo") continue;
    std::vector<uint64_t> n = api::numbers_in(line.substr(colon + 1));
    n.resize(12);
    all.push_back({std::string(trim(line.substr(0, colon))), n[0], n[1], n[2], n[3], n[8], n[9],
                   n[10], n[11]});
  }
  return all;
}

// mountinfo: "36 35 179:2 / /data ...". A device's stat: reads, merges, sectors, time, and the same
// for writes.
std::optional<IoStats> KernelStats::disk_of(const std::string& path) {
  const std::string mounts = api::read_kernel_file(disk_, "/proc/self/mountinfo");
  std::string_view device;
  size_t longest = 0;
  for (const std::string_view line : split(mounts, '\n')) {
    const std::vector<std::string_view> words = split(line, ' ');
    if (words.size() < 5) continue;
    const std::string point = words[4] == "/" ? "/" : unescape_mount_point(words[4]) + "/";
    if (point.size() < longest || !join({path, "/"}).starts_with(point)) continue;
    longest = point.size();
    device = words[2];
  }
  const std::vector<uint64_t> n =
      api::numbers_in(api::read_kernel_file(disk_, join({"/sys/dev/block/", device, "/stat"})));
  if (n.size() < 7) return std::nullopt;
  return IoStats{device_name(device), n[0], n[4], n[2] * kSectorBytes, n[6] * kSectorBytes};
}

}  // namespace coracle::nodeapi
