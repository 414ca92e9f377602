// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/sysctls.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr std::string_view kSafeSysctls =
    "kernel.shm_rmid_forced net.ipv4.ip_local_port_range net.ipv4.tcp_syncookies "
    "net.ipv4.ping_group_range net.ipv4.ip_unprivileged_port_start "
    "net.ipv4.ip_local_reserved_ports net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout "
    "net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes net.ipv4.tcp_rmem "
    "net.ipv4.tcp_wmem";

bool matches_sysctl(std::string_view pattern, std::string_view name) {
  if (!pattern.ends_with('*')) return name == pattern;
  return name.starts_with(pattern.substr(0, pattern.size() - 1));
}

}  // namespace

std::string dotted_sysctl(std::string_view name) {
  std::string dotted(name);
  const size_t separator = name.find_first_of("./");
  if (separator == std::string_view::npos || name[separator] == '.') return dotted;
  for (char& c : dotted)
    c = c == '/' ? '.' : c == '.' ? '/' : c;
  return dotted;
}

bool is_namespaced_sysctl(std::string_view pattern) {
  const std::string dotted = dotted_sysctl(pattern);
  const auto covers = [&dotted](std::string_view group) { return matches_sysctl(group, dotted); };
  return dotted.find('*') >= dotted.size() - 1 &&
         std::ranges::any_of(split("net.* fs.mqueue.* kernel.shm* kernel.msg* kernel.sem", ' '),
                             covers);
}

std::string forbidden_sysctl(json::Node pod, const std::vector<std::string>& allowed_unsafe) {
  for (const json::Node sysctl : pod["spec"]["securityContext"]["sysctls"]) {
    const std::string name = dotted_sysctl(sysctl["name"].string());
    const auto allows = [&name](std::string_view pattern) {
      return matches_sysctl(dotted_sysctl(pattern), name);
    };
    const std::string start = join({"forbidden sysctl: \"", name, "\" "});
    if (std::ranges::none_of(split(kSafeSysctls, ' '), allows) &&
        std::ranges::none_of(allowed_unsafe, allows))
      return start + "not allowlisted";
    const bool is_network = name.starts_with("net.");
    if (pod["spec"][is_network ? "hostNetwork" : "hostIPC"].boolean())
      return join({start, "not allowed with host ", is_network ? "net" : "ipc", " enabled"});
  }
  return {};
}

}  // namespace coracle::node
