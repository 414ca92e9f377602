// SPDX-License-Identifier: GPL-2.0-or-later
// The files of a pod that every container sees: /etc/hosts, /etc/hostname, /etc/resolv.conf.
#pragma once

#include <string>
#include <string_view>

#include "json/tree.h"

namespace coracle::node {

struct ClusterNames {
  std::string dns_ip;  // empty: pods use the node's resolver
  std::string domain;  // "cluster.local"
};

// hostnameOverride, hostname or the Pod's name, cut to 63 characters.
std::string pod_hostname(json::Node pod);
// What uname(2) tells: with setHostnameAsFQDN the full name, which may be too long for the kernel.
std::string kernel_hostname(json::Node pod, std::string_view domain);
std::string hosts_file(json::Node pod,
                       std::string_view pod_ips,
                       std::string_view node_hosts,
                       std::string_view domain);
std::string resolv_file(json::Node pod, std::string_view node_resolv, const ClusterNames& names);

}  // namespace coracle::node
