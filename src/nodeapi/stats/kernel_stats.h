// SPDX-License-Identifier: GPL-2.0-or-later
// Counters of control groups (version 1 and 2), network interfaces and block devices. What the
// kernel does not have is 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "port/disk.h"

namespace coracle::nodeapi {

struct IoStats {
  std::string device;  // "/dev/mmcblk0"
  uint64_t reads = 0;
  uint64_t writes = 0;
  uint64_t read_bytes = 0;
  uint64_t written_bytes = 0;
};

// Times are in nanoseconds, memory is in bytes.
struct CgroupStats {
  uint64_t cpu = 0;
  uint64_t cpu_user = 0;
  uint64_t cpu_system = 0;
  uint64_t periods = 0;
  uint64_t throttled_periods = 0;
  uint64_t throttled = 0;
  uint64_t memory = 0;
  uint64_t working_set = 0;
  uint64_t rss = 0;
  uint64_t cache = 0;
  uint64_t swap = 0;
  uint64_t page_faults = 0;
  uint64_t major_page_faults = 0;
  uint64_t oom_kills = 0;
  uint64_t threads = 0;
  std::vector<IoStats> io = {};
};

struct InterfaceStats {
  std::string name;
  uint64_t received_bytes = 0;
  uint64_t received_packets = 0;
  uint64_t receive_errors = 0;
  uint64_t receive_drops = 0;
  uint64_t sent_bytes = 0;
  uint64_t sent_packets = 0;
  uint64_t send_errors = 0;
  uint64_t send_drops = 0;
};

// For one scrape.
class KernelStats {
 public:
  KernelStats(port::Disk& disk, std::string cgroup_mount);

  CgroupStats totals(const std::string& path) const;  // only `cpu` and the memory
  uint64_t cpu_time(const std::string& path) const;
  CgroupStats container(const std::string& path, bool has_cpu_limit);
  CgroupStats machine() const;  // as totals(), from /proc
  // Of the network namespace of a process, or "self"; without loopback.
  std::vector<InterfaceStats> interfaces(const std::string& process) const;
  // Of the block device whose file system holds `path`, if there is one.
  std::optional<IoStats> disk_of(const std::string& path);

 private:
  std::string read(std::string_view controller,
                   const std::string& path,
                   std::string_view file) const;
  std::vector<IoStats> read_io(const std::string& path);
  const std::string& device_name(std::string_view numbers);

  port::Disk& disk_;
  const std::string mount_;
  const bool is_unified_;
  std::map<std::string, std::string> device_names_;  // by "major:minor"
};

}  // namespace coracle::nodeapi
