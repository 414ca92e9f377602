// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/confinement.h"

#include <array>

#include "node/runtime/capabilities.h"

namespace coracle::node {

namespace {

constexpr std::array<std::string_view, 12> kMaskedPaths = {
    "/proc/acpi",       "/proc/asound",      "/proc/interrupts",
    "/proc/kcore",      "/proc/keys",        "/proc/latency_stats",
    "/proc/timer_list", "/proc/timer_stats", "/proc/sched_debug",
    "/proc/scsi",       "/sys/firmware",     "/sys/devices/virtual/powercap"};
constexpr std::array<std::string_view, 5> kReadOnlyPaths = {"/proc/bus", "/proc/fs", "/proc/irq",
                                                            "/proc/sys", "/proc/sysrq-trigger"};

}  // namespace

Confinement confinement_of(json::Node container, uint64_t capabilities, bool hides_cmdline) {
  const json::Node security = container["securityContext"];
  Confinement confinement{.privileged = security["privileged"].boolean(),
                          .read_only_root = security["readOnlyRootFilesystem"].boolean(),
                          .no_new_privileges = !security["allowPrivilegeEscalation"].boolean(true),
                          .capabilities = container_capabilities(container, capabilities)};
  if (!confinement.privileged && security["procMount"].string() != "Unmasked") {
    confinement.masked_paths.assign(kMaskedPaths.begin(), kMaskedPaths.end());
    confinement.read_only_paths = kReadOnlyPaths;
  }
  if (!confinement.privileged && hides_cmdline)
    confinement.masked_paths.insert(confinement.masked_paths.end(),
                                    {"/proc/cmdline", "/proc/bootconfig"});
  return confinement;
}

}  // namespace coracle::node
