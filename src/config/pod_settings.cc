// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/pod_settings.h"

#include <algorithm>

#include "api/quantity.h"
#include "base/bytes.h"
#include "node/api/sysctls.h"
#include "node/host/machine.h"

namespace coracle {
namespace {

Result<> apply_reserved(std::string_view text,
                        const node::Machine& machine,
                        node::AgentOptions& options) {
  constexpr int64_t kMebibyte = 1024 * 1024;
  const int64_t total = machine.memory_bytes / kMebibyte;  // 0 if it is unknown
  options.reserved_memory_bytes = std::min<int64_t>({16 + total / 20, 256, total / 2}) * kMebibyte;
  for (const std::string_view item : split(text, ',')) {
    if (trim(item).empty()) continue;
    const std::vector<std::string_view> sides = split(item, '=');
    const std::string_view name = trim(sides.front());
    const bool is_cpu = name == "cpu";
    if (sides.size() != 2 || (!is_cpu && name != "memory"))
      return fail(Code::kBadRequest,
                  join({"invalid item \"", trim(item),
                        "\": only cpu and memory can be reserved, as in cpu=100m,memory=64Mi"}));
    const int64_t amount =
        (is_cpu ? api::quantity_millis : api::quantity_value)(trim(sides.back())).value_or(-1);
    const int64_t capacity = is_cpu ? machine.cpus * 1000 : machine.memory_bytes;
    if (amount < 0 || amount >= capacity)
      return fail(Code::kBadRequest,
                  join({"invalid item \"", trim(item), "\": use a quantity below the node's ",
                        is_cpu ? api::millis_quantity(capacity) : api::bytes_quantity(capacity)}));
    (is_cpu ? options.reserved_cpu_millis : options.reserved_memory_bytes) = amount;
  }
  return {};
}

}  // namespace

Result<> apply_pod_settings(const Config& config, port::Disk& disk, node::AgentOptions& options) {
  TRY(apply_reserved(config.system_reserved, node::read_machine(disk), options)
          .with("system-reserved"));
  for (const std::string_view item : split(config.allowed_unsafe_sysctls, ',')) {
    const std::string_view pattern = trim(item);
    if (pattern.empty()) continue;
    if (!node::is_namespaced_sysctl(pattern))
      return fail(Code::kBadRequest, join({"allowed-unsafe-sysctls: \"", pattern,
                                           "\" is not namespaced: use names within net.*, "
                                           "fs.mqueue.*, kernel.shm*, kernel.msg* or kernel.sem"}));
    options.allowed_unsafe_sysctls.emplace_back(pattern);
  }
  return {};
}

}  // namespace coracle
