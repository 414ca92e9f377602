// SPDX-License-Identifier: GPL-2.0-or-later
// The lowerdir option of an overlay mount.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

struct LinkPlace {
  std::string sandbox_directory;  // the working directory of the process that mounts
  std::string name;               // short, and unique among the mounts that may be in progress
};

// `layers` holds the lowest layer first. Of a repeated layer only the topmost copy is kept:
// overlayfs refuses equal directories, and that copy hides the others entirely. Paths that would
// not fit into the one page of mount options, or that contain its separators, are replaced by short
// relative symlinks, which are created at `links`.
Result<std::string> lower_directories(port::Disk& disk,
                                      const std::vector<std::string>& layers,
                                      const LinkPlace& links);

}  // namespace coracle::node
