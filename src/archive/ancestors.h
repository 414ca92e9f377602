// SPDX-License-Identifier: GPL-2.0-or-later
// Where a directory really lies, whatever links lead to it. All calls block.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "port/disk.h"

namespace coracle::node {

// Below the data directory. Its first line is the directory to which this server writes backups.
inline constexpr std::string_view kBackupMountRecord = "/backup-mount";

// The directory comes first, and the root last.
Result<std::vector<port::FileStat>> ancestors_of(port::Disk& disk, std::string directory);

// Whether `directory` is `top` or lies below it. Both must exist.
Result<bool> is_inside(port::Disk& disk, const std::string& directory, const std::string& top);

// Fails if the backups in `repository` are files of the claim. A restore of that claim would take
// all backups back in time.
Result<> check_repository_is_outside(port::Disk& disk,
                                     const std::string& repository,
                                     const std::string& claim);
// The same for the directory to which this device has last written backups, if it still exists.
Result<> check_own_repository_is_outside(port::Disk& disk,
                                         const std::string& data_directory,
                                         const std::string& claim);

}  // namespace coracle::node
