// SPDX-License-Identifier: GPL-2.0-or-later
// What tells this device from others that run the same image.
#pragma once

#include <string>

#include "port/disk.h"

namespace coracle::cli {

// The serial number of the board and the permanent addresses of its Ethernet interfaces, or of its
// wireless ones if it has neither. Empty if there are none. /etc/machine-id is of no use here: it
// is either part of the image or new after each reflash.
std::string hardware_id(port::Disk& disk);

}  // namespace coracle::cli
