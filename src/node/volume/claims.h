// SPDX-License-Identifier: GPL-2.0-or-later
// What stands behind a pod's claims: the bound PersistentVolume as a directory of this node. Kinds
// of volumes are hostPath and local; upstream pkg/kubelet/volumemanager/populator.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "node/volume/volumes.h"

namespace coracle::node {

bool is_claim(json::Node volume);

// The PersistentVolume, in `tree`; the error names what is missing.
Result<json::Node> claimed_volume(const api::State& state,
                                  json::Node pod,
                                  json::Node volume,
                                  json::Tree& tree);
// Of such a one: the directory (or file) on this node.
std::string claimed_path(const VolumeContext& context, json::Node persistent_volume);
// The PersistentVolumes, as JSON, that a container of this Pod has run with.
std::vector<std::string> used_volumes(const api::State& state, json::Node pod);
// Of local-path volumes that no Pod has used yet. prepare_claim() has made them, without a sync.
std::vector<std::string> new_claim_directories(const VolumeContext& context);

// Makes what a provisioner left to the node, and checks the rest.
Result<> prepare_claim(const VolumeContext& context, json::Node volume);

// Directories that the pod's fsGroup shall own.
struct GroupVolume {
  std::string name;  // of the pod's volume
  std::string path;
};
std::vector<GroupVolume> group_volumes(const VolumeContext& context);

}  // namespace coracle::node
