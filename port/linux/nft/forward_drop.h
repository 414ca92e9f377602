// SPDX-License-Identifier: GPL-2.0-or-later
// Finds a firewall that drops the Pods' traffic. A packet must pass the forward chains of all
// tables, so no rule of ours can override another table's drop.
#pragma once

#include <string>

#include "base/ip.h"
#include "port/linux/netlink/netlink.h"

namespace coracle::port_linux {

// A forward chain that ends in a drop or reject, as in "ip filter FORWARD", unless its table names
// `pod_link` or a network that holds `pods`. Empty: there is none. The rules are not evaluated, and
// those of iptables-legacy are not visible.
Result<std::string> find_dropping_chain(Netlink& netlink,
                                        const Cidr& pods,
                                        const std::string& pod_link);

}  // namespace coracle::port_linux
