// SPDX-License-Identifier: GPL-2.0-or-later
// ADD and DEL for all networks of one Pod. They block.
//
// The record is durable before the first ADD, and is removed after the last DEL. The Pod's network
// namespace stays mounted for that time, so DEL can take a host device back after the sandbox has
// died. The container ID is the Pod's UID, so a DHCP server knows the Pod again after a power cut.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "json/tree.h"
#include "port/disk.h"
#include "port/plugin_host.h"

namespace coracle::node {

struct CniNode {
  port::Disk& disk;
  port::PluginHost& host;
  std::string data_directory;
  std::string run_directory;
  std::vector<Cidr> cluster_ranges = {};  // They stay on eth0 when the default route moves.
  std::string_view search_path = "/opt/cni/bin:/usr/lib/cni";
  Duration add_timeout = seconds(60);  // A switch may take 30 s to forward DHCP on a new port.
  Duration delete_timeout = seconds(15);

  std::vector<std::string> recorded_pods() const;
  std::string record_path(std::string_view uid) const;
  std::string run_path(std::string_view uid, std::string_view file = {}) const;
  std::string lease_directory() const { return run_path("host-local"); }
  std::string namespace_path(std::string_view uid) const { return run_path(uid, "netns"); }
  std::string dhcp_lock(std::string_view uid) const { return run_path(uid, "dhcp.lock"); }
};

// What remains after a DEL that fails.
enum class AfterFailure : uint8_t { kKeepNamespace, kKeepRecord, kKeepNothing };

class CniCalls {
 public:
  CniCalls(const CniNode& node, port::PluginRunner& runner, std::string_view uid)
      : node_(node),
        runner_(runner),
        uid_(uid) {}

  // Returns the record with its results. After a failure the caller must call remove().
  Result<std::string> add(std::string_view record_text, const std::string& network_namespace);
  Result<> remove(AfterFailure after_failure);

 private:
  Result<std::string> find_plugin(std::string_view type) const;
  Result<> check_installed() const;
  Result<> save() const;
  Result<> ensure_dhcp_daemon(json::Node network);
  Result<std::string> call(std::string_view verb,
                           std::string_view type,
                           json::Node network,
                           json::Node plugin);
  Result<> add_network(json::Node network);
  Result<> set_default_routes() const;
  Result<> delete_network(json::Node network, bool keeps_namespace);

  const CniNode& node_;
  port::PluginRunner& runner_;
  const std::string uid_;
  const std::string namespace_ = node_.namespace_path(uid_);
  json::Tree record_;
};

// For `coracle stop`, when no sandbox is left. The next daemon repeats what fails.
void remove_all_attachments(const CniNode& node);

}  // namespace coracle::node
