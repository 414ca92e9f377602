// SPDX-License-Identifier: GPL-2.0-or-later
// The options `device` and `device-plugin-dir`.
#pragma once

#include "base/result.h"
#include "config/config.h"
#include "node/device/device_options.h"

namespace coracle {

Result<node::DeviceOptions> device_options(const Config& config);  // without the node's name

}  // namespace coracle
