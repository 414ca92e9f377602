// SPDX-License-Identifier: GPL-2.0-or-later
// The options that bound what Pods may use and set on a node.
#pragma once

#include "base/result.h"
#include "config/config.h"
#include "node/host/options.h"
#include "port/disk.h"

namespace coracle {

Result<> apply_pod_settings(const Config& config, port::Disk& disk, node::AgentOptions& options);

}  // namespace coracle
