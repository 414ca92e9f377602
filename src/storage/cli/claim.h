// SPDX-License-Identifier: GPL-2.0-or-later
// A claim that a command names, with its volume and the Nodes.
#pragma once

#include <string>
#include <vector>

#include "storage/cli/volume_api.h"

namespace coracle::cli {

class Claim {
 public:
  Claim(VolumeApi& api, std::string_view ns, std::string name);

  Result<> load();                   // fails for a volume of an unsupported type
  Result<> reload_with_nodes();      // load() reads the Nodes only once.
  Result<> create(json::Node spec);  // and loads it
  // For a Pending claim: has its volume provisioned on that node, and loads it.
  Result<> bind_on(std::string_view node);

  const std::string& name() const { return name_; }
  const std::string& ns() const { return namespace_; }
  json::Node object() const { return claim_.root; }
  json::Node volume() const { return volume_.root; }  // null while it is Pending
  bool is_replicated() const { return static_cast<bool>(volume()["spec"]["csi"]); }
  json::Node nodes() const { return nodes_.root["items"]; }
  json::Node find_node(std::string_view name) const;  // null if there is none
  json::Node node() const;
  std::string_view node_name() const {
    return node() ? object_name(node()) : api::pinned_host(volume());
  }
  // An NFS volume is reached through this node, if that can mount it.
  void prefer_node(std::string_view name) { preferred_node_ = name; }

  Result<> check_readable();
  // The node is ready, and stopping the claim's Pods and starting them there loses nothing.
  Result<> check_target(std::string_view node, bool is_forced);
  // Where its Pods mount the whole claim, without the first slash. check_target() finds them.
  const std::vector<std::string>& mount_paths() const { return mount_paths_; }

 private:
  void note_mount_paths(json::Node pod);
  Result<> check_pod(json::Node pod, json::Node target) const;

  VolumeApi& api_;
  const std::string name_;
  const std::string namespace_;
  const std::string namespace_path_;
  const std::string path_;
  Document claim_;
  Document volume_;
  Document nodes_;
  std::string preferred_node_;
  std::vector<std::string> mount_paths_;
};

// An error for the user, which is no wrong usage.
Error refused(std::initializer_list<std::string_view> parts);

}  // namespace coracle::cli
