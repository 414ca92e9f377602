// SPDX-License-Identifier: GPL-2.0-or-later
// A claim that a command names, with its volume and the Nodes.
#pragma once

#include <string>

#include "cli/volume/volume_api.h"

namespace coracle::cli {

class Claim {
 public:
  Claim(VolumeApi& api, std::string_view ns, std::string name);

  Result<> load();               // fails for a volume of an unsupported type
  Result<> reload_with_nodes();  // load() reads the Nodes only once.
  // For a Pending claim: has its volume provisioned on that node, and loads it.
  Result<> bind_on(std::string_view node);

  const std::string& name() const { return name_; }
  json::Node volume() const { return volume_.root; }  // null while it is Pending
  bool is_replicated() const { return static_cast<bool>(volume()["spec"]["csi"]); }
  json::Node nodes() const { return nodes_.root["items"]; }
  json::Node find_node(std::string_view name) const;  // null if there is none
  json::Node node() const { return serving_node(nodes_.root, volume()); }
  std::string_view node_name() const {
    return node() ? object_name(node()) : pinned_host(volume());
  }

  Result<> check_readable();
  // The node is ready, and stopping the claim's Pods and starting them there loses nothing.
  Result<> check_target(std::string_view node, bool is_forced);

 private:
  Result<> check_pod(json::Node pod, json::Node target) const;

  VolumeApi& api_;
  const std::string name_;
  const std::string namespace_path_;
  const std::string path_;
  Document claim_;
  Document volume_;
  Document nodes_;
};

// An error for the user, which is no wrong usage.
Error refused(std::initializer_list<std::string_view> parts);

}  // namespace coracle::cli
