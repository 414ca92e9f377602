// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/host/memory_limit.h"

#include <algorithm>

#include "base/bytes.h"
#include "node/host/machine.h"

namespace coracle::node {
namespace {

// The lowest limit of a cgroup and its ancestors. In a container only the root may be visible.
uint64_t lowest_limit(port::Disk& disk,
                      std::string_view root,
                      std::string_view group,
                      std::string_view file) {
  uint64_t lowest = UINT64_MAX;
  for (;; group = group.substr(0, group.rfind('/'))) {
    if (const Result<std::string> text = disk.read_file(join({root, group, "/", file})))
      lowest = std::min(lowest, parse_unsigned(trim(*text)).value_or(UINT64_MAX));
    if (group.find('/') == std::string_view::npos) return lowest;
  }
}

// cgroups(7): each line of /proc/self/cgroup is "ID:CONTROLLERS:PATH".
uint64_t cgroup_memory_limit(port::Disk& disk) {
  const Result<std::string> text = disk.read_file("/proc/self/cgroup");
  uint64_t lowest = UINT64_MAX;
  if (!text) return lowest;
  for (const std::string_view line : split(*text, '\n')) {
    const std::vector<std::string_view> fields = split(line, ':');
    if (fields.size() < 3) continue;
    const std::string_view group = line.substr(fields[0].size() + fields[1].size() + 2);
    if (has_word(fields[1], ',', "memory")) {
      lowest = std::min(
          lowest, lowest_limit(disk, "/sys/fs/cgroup/memory", group, "memory.limit_in_bytes"));
    } else if (fields[1].empty()) {
      lowest = std::min({lowest, lowest_limit(disk, "/sys/fs/cgroup", group, "memory.max"),
                         lowest_limit(disk, "/sys/fs/cgroup", group, "memory.high")});
    }
  }
  return lowest;
}

}  // namespace

uint64_t daemon_memory_limit(port::Disk& disk) {
  const auto ram = static_cast<uint64_t>(memory_total(disk));
  return std::min(ram > 0 ? ram : UINT64_MAX, cgroup_memory_limit(disk));
}

std::optional<uint64_t> count_oom_kills(port::Disk& disk) {
  constexpr std::string_view kField = "oom_kill ";
  const Result<std::string> text = disk.read_file("/proc/vmstat");
  if (!text) return {};
  for (const std::string_view line : split(*text, '\n')) {
    if (line.starts_with(kField)) return parse_unsigned(line.substr(kField.size()));
  }
  return {};
}

}  // namespace coracle::node
