// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_context.h"

#include "base/bytes.h"
#include "json/utf8.h"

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
  if (!node.health.disk_blocks_callers()) writer.save(object);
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

// A message can quote a field of any size, and the status repeats it for each container. The cause
// is at its end.
std::string shorten_message(std::string_view message) {
  constexpr size_t kPartBytes = 1024;
  if (message.size() <= 2 * kPartBytes) return std::string(message);
  const size_t tail = json::utf8_prefix(message, message.size() - kPartBytes).size();
  return join({json::utf8_prefix(message, kPartBytes), "...", message.substr(tail)});
}

}  // namespace coracle::node
