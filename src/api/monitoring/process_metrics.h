// SPDX-License-Identifier: GPL-2.0-or-later
// The metrics that the API server and the kubelet API both have.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics.h"
#include "port/disk.h"

namespace coracle::api {

// Empty if it cannot be read: for files of /proc and /sys that not every kernel has.
std::string read_kernel_file(port::Disk& disk, const std::string& path);
// The first number in the line that begins with `key` and a blank; 0 if there is none.
uint64_t keyed_number(std::string_view text, std::string_view key);
// The numbers in a line, in order; other words count as 0.
std::vector<uint64_t> numbers_in(std::string_view line);

inline constexpr Duration kKernelTick = milliseconds(10);  // USER_HZ

struct ProcessStats {
  Wall booted;
  Wall started;
  Duration cpu;
  uint64_t resident_bytes = 0;
  uint64_t virtual_bytes = 0;
};
ProcessStats read_own_process(port::Disk& disk);

void write_process_metrics(port::Disk& disk, metrics::Text& out);

struct BuildInfo {
  std::string_view git_version;  // as in /version
  std::string_view release;
  std::string_view commit;
  std::string_view platform;
};
void write_build_info(const BuildInfo& build, metrics::Text& out);

struct HealthCheck {
  std::string_view name;
  std::string_view type;  // "healthz", "livez" or "readyz"
  bool is_good = true;
};
std::string sli_metrics(std::span<const HealthCheck> checks);  // /metrics/slis

}  // namespace coracle::api
