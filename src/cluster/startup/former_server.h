// SPDX-License-Identifier: GPL-2.0-or-later
// What becomes of the store and the keys on a device that stops being a server of their cluster.
#pragma once

#include <string>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::cluster {

// In the directory of a store that is known to be of another cluster than the joined one.
inline constexpr const char* kOtherClusterMarker = "/other-cluster";

// Moves them to a new directory <data-dir>/former-server[.N]. Images and volumes stay. It can be
// repeated after a power cut. If they are obsolete, the name says that they are to be erased.
Result<> set_server_state_aside(port::Disk& disk,
                                const std::string& data_dir,
                                bool is_obsolete = false);

}  // namespace coracle::cluster
