// SPDX-License-Identifier: GPL-2.0-or-later
// Two ways to keep a container's writable layer from costing flash writes.
#pragma once

#include <string>
#include <string_view>

#include "archive/layer_stack.h"
#include "base/result.h"
#include "json/tree.h"
#include "port/disk.h"

namespace coracle::node {

// A layer to put beneath an image's, with the usual mount points, which the runtime would otherwise
// create in each container. Containers share it; it is created at its first use.
Result<std::string> mount_point_layer(port::Disk& disk,
                                      const std::string& data_directory,
                                      const LayerStack& image,
                                      json::Node container);

// Whether overlayfs may be mounted with `volatile`. Without that option, the end of each container
// syncs the whole data disk. Pods that can write to a persistent volume keep that sync.
bool may_be_volatile(json::Node pod, std::string_view kernel_version);

}  // namespace coracle::node
