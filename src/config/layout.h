// SPDX-License-Identifier: GPL-2.0-or-later
// What a configuration means on this machine: names, addresses and networks filled in and checked.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"
#include "config/config.h"
#include "config/node_address.h"
#include "network/api/listeners.h"
#include "port/disk.h"
#include "port/links.h"

namespace coracle {

namespace port {
class HostNetwork;
}

struct Layout {
  std::string node_name;
  Ip node_ip;                    // in the family of cluster_cidr.primary()
  NodeAddress chosen_address;    // how node_ip was found, unless --node-ip names it
  std::optional<Ip> node_ip6;    // of dual stack, if --node-ip names it
  std::vector<Ip> external_ips;  // those of the Node's status
  Ip bind_address;
  uint16_t port = 0;
  Networks cluster_cidr;
  Networks node_cidr;
  Networks service_cidr;
  Ip gateway() const { return node_cidr.primary().nth(1); }  // of the pods on this node
  Ip cluster_dns;
  std::string advertised;  // "host:port" that pods and nodes reach the API at
  std::string forwarded;   // "host:port" that leads to `advertised` from outside; may be empty
  std::string local_url;   // https URL for people on this machine
  std::optional<Ip> api_vip;
  std::vector<Ip> listen_addresses;
  std::vector<std::string> server_names;  // DNS names in the server certificate
  std::vector<Ip> server_addresses;       // addresses in it
};

// `assigned` is the Node's Pod range. Unlike node-cidr, it may lie in a range that was added later.
Result<Layout> make_layout(const Config& config,
                           port::Disk& disk,
                           port::Links& links,
                           const std::optional<Networks>& assigned = {});
// Before a new cluster is created: its ranges cannot be changed later, so they must not hold an
// address or router of this host.
Result<> check_new_ranges(const Config& config,
                          const Layout& layout,
                          port::Disk& disk,
                          port::HostNetwork& host);

Result<std::optional<Ip>> parse_api_vip(const Config& config);
Result<> replace_api_vip(const Config& config, Layout& layout);
Result<std::string> api_vip_url(const Config& config);  // empty without the option

// Of the configuration, else the host's.
Result<std::string> find_node_name(const Config& config, port::Disk& disk);

// The data directory must be on a file system that overlayfs can use as its upper layer.
Result<> check_data_directory(const std::string& path, port::Disk& disk);

api::ListenerPorts listener_ports(const Config& config);

}  // namespace coracle
