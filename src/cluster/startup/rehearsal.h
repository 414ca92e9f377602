// SPDX-License-Identifier: GPL-2.0-or-later
// A rehearsal is a restored server that can affect nothing outside its device. The daemon runs it
// in a network namespace of its own. The marker store/rehearsal keeps it so for the life of that
// store.
#pragma once

#include <string>

#include "base/result.h"
#include "config/config.h"
#include "port/disk.h"

namespace coracle::cluster {

// In the run directory. The namespace is mounted there, because the Pods outlive the daemon.
inline constexpr const char* kRehearsalNamespaceFile = "/rehearsal-network";

Result<> check_rehearsal_options(const Config& config);
Result<> mark_as_rehearsal(port::Disk& disk, const std::string& directory);  // of the store

// For the start of a daemon. It sets Config::rehearsal if the store has the marker, and then clears
// the options that name the device's networks or the place of the real cluster's backups.
Result<> resolve_rehearsal(Config& config, port::Disk& disk);

}  // namespace coracle::cluster
