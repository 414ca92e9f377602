// SPDX-License-Identifier: GPL-2.0-or-later
// NFS volumes, inline or behind a claim. The Pod's shim mounts them in its own mount namespace,
// with the node's mount(8) and in the node's network. The daemon sees only an empty directory, so a
// server that hangs cannot block it, and removing the Pod's directories cannot reach the export.
#pragma once

#include "port/nfs.h"
#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

port::NfsShare nfs_share(const VolumeSource& source);
Result<> check_nfs_source(const std::string& source);
Result<VolumeLocation> locate_nfs(const VolumeContext& context, const VolumeSource& source);
// Checks it and makes its mount point.
Result<> prepare_nfs(const VolumeContext& context,
                     const VolumeSource&,
                     const VolumeLocation& location);

}  // namespace coracle::node
