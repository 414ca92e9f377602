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
#include "port/disk.h"
#include "port/links.h"

namespace coracle {

namespace port {
class HostNetwork;
}

struct Layout {
  std::string node_name;
  Ip4 node_ip;
  NodeAddress chosen_address;  // how node_ip was found, unless --node-ip names it
  std::optional<Ip> node_ip6;  // if --node-ip says so; the node agent looks for one otherwise
  Ip4 bind_address;
  uint16_t port = 0;
  Networks cluster_cidr;
  Networks node_cidr;
  Networks service_cidr;
  Ip4 gateway() const { return {node_cidr.four.address.value + 1}; }  // of the pods on this node
  Ip4 cluster_dns;
  std::string advertised;  // "host:port" that pods and nodes reach the API at
  std::string local_url;   // https URL for people on this machine
  std::optional<Ip4> api_vip;
  std::vector<Ip4> listen_addresses;
  std::vector<std::string> server_names;  // DNS names in the server certificate
  std::vector<Ip4> server_addresses;      // addresses in it
};

Result<Layout> make_layout(const Config& config, port::Disk& disk, port::Links& links);
// Before a new cluster is created: its ranges cannot be changed later, so they must not hold an
// address or router of this host.
Result<> check_new_ranges(const Config& config,
                          const Layout& layout,
                          port::Disk& disk,
                          port::HostNetwork& host);

Result<std::optional<Ip4>> parse_api_vip(const Config& config);
Result<> replace_api_vip(const Config& config, Layout& layout);
Result<std::string> api_vip_url(const Config& config);  // empty without the option

// Of the configuration, else the host's.
Result<std::string> find_node_name(const Config& config, port::Disk& disk);

// The data directory must be on a file system that overlayfs can use as its upper layer.
Result<> check_data_directory(const std::string& path, port::Disk& disk);

}  // namespace coracle
