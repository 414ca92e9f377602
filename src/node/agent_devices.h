// SPDX-License-Identifier: GPL-2.0-or-later
// The node agent as the device allocator sees it.
#pragma once

#include <memory>

#include "node/device/device_host.h"
#include "node/host/node_context.h"
#include "node/pod/pod_table.h"
#include "node/status/registration.h"

namespace coracle::node {

std::unique_ptr<DeviceHost> make_device_host(const PodActors& pods,
                                             const NodeContext& node,
                                             Registration& registration);

}  // namespace coracle::node
