// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/block_devices.h"

namespace coracle::port_linux {

port::BlockDevices& block_devices();

}  // namespace coracle::port_linux
