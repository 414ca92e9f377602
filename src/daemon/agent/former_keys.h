// SPDX-License-Identifier: GPL-2.0-or-later
// A server that has become an agent of its cluster needs neither the CA's keys nor the store.
#pragma once

#include <string>
#include <string_view>

#include "port/disk.h"

namespace coracle::daemon {

// Erases them, with the backups. What is left of another cluster stays: it may be the last copy.
// A power cut leaves enough for the next start to finish.
Result<> erase_former_keys(port::Disk& disk,
                           const std::string& data_dir,
                           std::string_view ca_bundle);

}  // namespace coracle::daemon
