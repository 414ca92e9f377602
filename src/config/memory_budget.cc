// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/memory_budget.h"

#include <algorithm>

#include "api/quantity.h"
#include "base/bytes.h"
#include "budget/budget.h"
#include "node/machine.h"

namespace coracle {
namespace {

constexpr int64_t kBudgetBytesMax = int64_t{1} << 30;  // Four times this fits 32 bits.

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

Result<size_t> memory_budget_bytes(const Config& config, port::Disk& disk) {
  if (config.memory_budget.empty()) {
    const auto ram = static_cast<uint64_t>(node::memory_total(disk));
    return budget::default_memory_bytes(std::min(ram, cgroup_memory_limit(disk)));
  }
  const std::optional<int64_t> bytes = api::quantity_value(config.memory_budget);
  if (bytes && *bytes >= int64_t{budget::kMemoryBytesMin} && *bytes <= kBudgetBytesMax)
    return static_cast<size_t>(*bytes);
  return fail(Code::kBadRequest, join({"memory-budget: invalid size \"", config.memory_budget,
                                       "\": use 16Mi to 1Gi, for example 32Mi"}));
}

}  // namespace coracle
