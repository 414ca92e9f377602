// SPDX-License-Identifier: GPL-2.0-or-later
// The one interface of all volume types, for the blocking part of their set-up. A claim has the
// type of its PersistentVolume. What must be mounted on the node first, and unmounted afterwards,
// has the type `csi` and a VolumeDriver (volume_driver.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/node/volumes/volumes.h"

namespace coracle::node {

struct VolumeSource {
  json::Node volume;             // in the Pod's spec
  json::Node persistent_volume;  // null unless it is a claim

  json::Node spec() const { return persistent_volume ? persistent_volume["spec"] : volume; }
  std::string_view name() const {
    return (persistent_volume ? persistent_volume["metadata"] : volume)["name"].string();
  }
  bool is_block() const { return spec()["volumeMode"].string() == "Block"; }
  bool is_read_only() const {
    return volume["persistentVolumeClaim"]["readOnly"].boolean() ||
           spec()["csi"]["readOnly"].boolean() || spec()["nfs"]["readOnly"].boolean();
  }
};

struct VolumeLocation {
  std::string path;  // on the node; empty for an image
  bool is_read_only = false;
  bool needs_fs_group = false;  // Its files must be changed to the Pod's fsGroup.
  // The sandbox mounts this at `path`, and the daemon cannot look into it.
  std::optional<port::SandboxMount> remote_mount = {};
};

struct VolumeType {
  std::string_view field;  // of VolumeSource::spec()
  Result<VolumeLocation> (*locate)(const VolumeContext&, const VolumeSource&);
  // Creates or checks it before the Pod gets a sandbox. It may be null.
  Result<> (*prepare)(const VolumeContext&, const VolumeSource&, const VolumeLocation&);
};

// The error names a type that is not supported.
Result<const VolumeType*> volume_type(const VolumeSource& source);
// The PersistentVolume is parsed into `tree`.
Result<VolumeSource> volume_source(const api::State& state,
                                   json::Node pod,
                                   json::Node volume,
                                   json::Tree& tree);
Result<VolumeLocation> locate_volume(const VolumeContext& context, json::Node volume);

}  // namespace coracle::node
