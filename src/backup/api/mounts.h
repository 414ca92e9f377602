// SPDX-License-Identifier: GPL-2.0-or-later
// On which disk a directory lies. The empty mount point of a missing disk must not pass for that
// disk. All calls block.
#pragma once

#include <string>

#include "port/disk.h"

namespace coracle::backup {

// Fails unless `directory` is on a disk of its own. Otherwise it is most likely the empty mount
// point of one, and backups would fill the device that they should outlast.
Result<> check_disk_is_mounted(port::Disk& disk,
                               const std::string& directory,
                               const std::string& data_directory);
// The mount point may itself be on a further disk. This compares with what it has saved in
// `record`.
Result<> check_disk_is_still_mounted(port::Disk& disk,
                                     const std::string& directory,
                                     const std::string& record);

// The number of names in the path at which the directory's file system is mounted: 0 for the root,
// and 2 for /mnt/usb. It falls when that file system is unmounted.
Result<uint64_t> mount_depth(port::Disk& disk, const std::string& directory);

}  // namespace coracle::backup
