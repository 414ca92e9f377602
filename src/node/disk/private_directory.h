// SPDX-License-Identifier: GPL-2.0-or-later
// A directory that only root can enter, because what lies below has modes that are meant for
// containers, such as set-user-ID.
#pragma once

#include <memory>
#include <string>

#include "port/disk.h"

namespace coracle::node {

// Also corrects the mode of one that an earlier release has made.
inline Result<> make_private_directory(port::Disk& disk, const std::string& path) {
  TRY(disk.make_directories(path, 0700));
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(path));
  if (TRY(tree->stat(".")).mode == 0700) return {};  // the disk may be read-only
  return tree->set_mode(".", 0700);
}

}  // namespace coracle::node
