// SPDX-License-Identifier: GPL-2.0-or-later
// Which sysctls a Pod may set.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "json/tree.h"

namespace coracle::node {

// "net/ipv4/conf/eth0.1/rp_filter" becomes "net.ipv4.conf.eth0/1.rp_filter", as in sysctl(8).
std::string dotted_sysctl(std::string_view name);

// Whether a name, or all that begins as a pattern such as "net.*", belongs to the network or the
// IPC namespace. No other sysctl can be set for one Pod.
bool is_namespaced_sysctl(std::string_view pattern);

// The message of SysctlForbidden. Empty if each of the Pod's sysctls is safe or matches a pattern.
std::string forbidden_sysctl(json::Node pod, const std::vector<std::string>& allowed_unsafe = {});

}  // namespace coracle::node
