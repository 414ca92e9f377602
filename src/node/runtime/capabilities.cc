// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/capabilities.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

// linux/capability.h, by number.
constexpr std::string_view kCapabilities =
    "CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE "
    "NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO "
    "SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME "
    "SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG "
    "WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE";
constexpr std::string_view kDefaultCapabilities =
    "CHOWN DAC_OVERRIDE FSETID FOWNER MKNOD NET_RAW SETGID SETUID SETFCAP SETPCAP "
    "NET_BIND_SERVICE SYS_CHROOT KILL AUDIT_WRITE";

// In any letter case, with or without the prefix.
bool lists_capability(json::Node list, std::string_view name) {
  const std::string wanted = lower_case(name);
  for (const json::Node item : list) {
    const std::string listed = lower_case(item.string());
    if (std::string_view(listed).substr(listed.starts_with("cap_") ? 4 : 0) == wanted) return true;
  }
  return false;
}

// A single name takes precedence over ALL, and `drop` over `add`.
bool is_granted(json::Node changes, std::string_view name, bool by_default) {
  for (const std::string_view listed : {name, std::string_view("ALL")}) {
    if (lists_capability(changes["drop"], listed)) return false;
    if (lists_capability(changes["add"], listed)) return true;
  }
  return by_default;
}

}  // namespace

std::vector<std::string_view> container_capabilities(json::Node container, uint64_t available) {
  const json::Node security = container["securityContext"];
  const std::vector<std::string_view> defaults = split(kDefaultCapabilities, ' ');
  std::vector<std::string_view> held;
  for (const std::string_view name : split(kCapabilities, ' ')) {
    const bool by_default = std::ranges::find(defaults, name) != defaults.end();
    const bool wanted =
        security["privileged"].boolean() || is_granted(security["capabilities"], name, by_default);
    if (wanted && (available & 1) != 0) held.push_back(name);
    available >>= 1;
  }
  return held;
}

}  // namespace coracle::node
