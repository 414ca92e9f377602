// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_context.h"

#include "base/bytes.h"

namespace coracle::node {

Place PodContext::place() const {
  const bool on_host = [&] {
    const auto parsed = tree();
    return object && parsed->root["spec"]["hostNetwork"].boolean();
  }();
  const AgentOptions& options = node.options;
  return {options.node_name, node.node_ip, on_host ? node.node_ip : record.ips(),
          node.machine.cpus * 1000 - options.reserved_cpu_millis,
          node.machine.memory_bytes - options.reserved_memory_bytes};
}

// A call to the sandbox that the record describes follows by PodJobs::then(), so a daemon that dies
// finds what it did.
void PodContext::save() {
  if (record.phase == Phase::kRemoved || record.foreign || record.name.empty()) return;
  if (!health.disk_blocks_callers()) writer.save(object);
}

std::string PodContext::field_path(std::string_view container) const {
  if (container.empty() || !object) return {};
  const auto parsed = tree();
  for (const ContainerSpec& spec : containers_of(parsed->root)) {
    if (spec.name() == container)
      return join({spec.init        ? "spec.initContainers{"
                   : spec.ephemeral ? "spec.ephemeralContainers{"
                                    : "spec.containers{",
                   container, "}"});
  }
  return {};
}

void PodContext::event(std::string_view reason,
                       const std::string& message,
                       std::string_view container) const {
  if (object && !record.gone) node.events.normal(*object, reason, message, field_path(container));
}

void PodContext::warn(std::string_view reason,
                      const std::string& message,
                      std::string_view container) const {
  if (object && !record.gone) node.events.warning(*object, reason, message, field_path(container));
}

void PodContext::fail_sandbox(std::string_view reason, const std::string& message) {
  record.retry_at = now() + record.retry_backoff.next();
  warn(reason, message);
}

}  // namespace coracle::node
