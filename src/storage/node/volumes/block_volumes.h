// SPDX-License-Identifier: GPL-2.0-or-later
// A container's volumeDevices.
#pragma once

#include "node/api/container_devices.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

// The error is the message of CreateContainerConfigError.
Result<> add_block_volumes(const VolumeContext& context,
                           json::Node container,
                           ContainerDevices& devices);
// Only a volume of mode Block can be a device, and it cannot be mounted.
Result<> check_volume_mode(json::Node pod, std::string_view volume, bool is_block);

}  // namespace coracle::node
