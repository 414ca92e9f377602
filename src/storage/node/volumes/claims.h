// SPDX-License-Identifier: GPL-2.0-or-later
// The PersistentVolumes behind a Pod's claims (upstream pkg/kubelet/volumemanager/populator), and
// the volume type `local`.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

bool is_claim(json::Node volume);

// The PersistentVolume, in `tree`; the error names what is missing.
Result<json::Node> claimed_volume(const api::State& state,
                                  json::Node pod,
                                  json::Node volume,
                                  json::Tree& tree);
// The PersistentVolumes, as JSON, that a container of this Pod has run with.
std::vector<std::string> used_volumes(const api::State& state, json::Node pod);
// Of local-path volumes that no Pod has used yet. prepare_local() has made them, without a sync.
std::vector<std::string> new_claim_directories(const VolumeContext& context);

// Whether a new Pod on this node may use its claims now. The error is the message of FailedMount.
Result<> check_claims(const api::State& state, json::Node pod, std::string_view node_name);

Result<VolumeLocation> locate_local(const VolumeContext& context, const VolumeSource& source);
// Makes what a provisioner left to the node, and checks the rest.
Result<> prepare_local(const VolumeContext& context,
                       const VolumeSource& source,
                       const VolumeLocation&);

// Directories that the pod's fsGroup shall own.
struct GroupVolume {
  std::string name;  // of the pod's volume
  std::string path;
};

}  // namespace coracle::node
