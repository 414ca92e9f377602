// SPDX-License-Identifier: GPL-2.0-or-later
// mountPropagation. A sandbox's mounts are slaves of the node's, which is enough for
// HostToContainer. A volume that a container mounts as Bidirectional gets a shared mount in the
// sandbox.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "storage/node/volumes/volumes.h"

namespace coracle::node {

// Whether a container of the Pod mounts the volume with this mountPropagation.
bool is_mounted_with(json::Node pod, json::Node volume, std::string_view propagation);

// Where the sandbox has a peer of the node's mount of a Bidirectional hostPath. It is not the same
// path, since the sandbox's own mounts below that path must not reach the node.
std::string peer_mount_path(const VolumeContext& context, json::Node volume);

// The mounts that the sandbox needs after those of memory_volumes().
std::vector<port::SandboxMount> bidirectional_volumes(const VolumeContext& context);

// A message for each hostPath that should propagate, but is on a private mount of the node.
std::vector<std::string> propagation_problems(const VolumeContext& context);

}  // namespace coracle::node
