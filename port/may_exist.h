// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "port/disk.h"

namespace coracle::port {

// False only if the file system says that there is no such file. A caller that replaces or deletes
// something because a file is absent must not take a failed stat for that.
inline bool may_exist(Disk& disk, const std::string& path) {
  const Result<FileStat> stat = disk.stat(path);
  return stat || stat.error().code != Code::kNotFound;
}

}  // namespace coracle::port
