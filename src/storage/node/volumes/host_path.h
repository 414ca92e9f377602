// SPDX-License-Identifier: GPL-2.0-or-later
// hostPath volumes, inline or behind a claim.
#pragma once

#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

Result<VolumeLocation> locate_host_path(const VolumeContext& context, const VolumeSource& source);
Result<> prepare_host_path(const VolumeContext& context,
                           const VolumeSource& source,
                           const VolumeLocation& location);

}  // namespace coracle::node
