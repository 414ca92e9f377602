// SPDX-License-Identifier: GPL-2.0-or-later
// The Container Device Interface: specification files say what a named device adds to a container.
#pragma once

#include <string_view>

#include "node/api/container_devices.h"

namespace coracle::node {

bool is_cdi_device_name(std::string_view name);  // "vendor.example/class=name"

// Adds the edits of `devices.cdi.names`. It blocks, and reads nothing if there are none. A later
// directory overrides an earlier one, and a broken file matters only if a device is not found.
Result<> resolve_cdi_devices(port::Disk& disk, ContainerDevices& devices);

}  // namespace coracle::node
