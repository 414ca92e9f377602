// SPDX-License-Identifier: GPL-2.0-or-later
// NFS volumes, inline or behind a claim. The Pod's shim mounts them in its own mount namespace,
// with the node's mount(8) and in the node's network. The daemon sees only an empty directory, so a
// server that hangs cannot block it, and removing the Pod's directories cannot reach the export.
#pragma once

#include <optional>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "node/volume/volumes.h"
#include "port/sandbox.h"

namespace coracle::node {

struct NfsVolume {
  port::SandboxMount mount;
  bool read_only = false;
};

// None for a volume of another type.
std::optional<NfsVolume> nfs_volume(const VolumeContext& context, json::Node volume);
// Checks it and makes its mount point.
Result<> prepare_nfs(const VolumeContext& context, const NfsVolume& volume);
std::vector<port::SandboxMount> nfs_mounts(const VolumeContext& context);

}  // namespace coracle::node
