// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "archive/layer.h"
#include "base/bytes.h"
#include "port/disk.h"

namespace coracle::nodeapi {

// The names, modes, owners and contents below `root`, as text that tests compare.
inline std::string describe_tree(port::Disk& disk,
                                 const std::string& root,
                                 const std::string& path = ".") {
  const auto tree = disk.tree(root);
  if (!tree) return "absent";
  const port::FileStat stat = *(*tree)->stat(path);
  std::string text =
      join({path, " ", std::to_string(stat.mode), " ", std::to_string(stat.uid), " "});
  if (stat.type == port::FileType::kSymlink) return text + *(*tree)->read_link(path) + "\n";
  if (stat.type == port::FileType::kFile)
    return text + node::digest_of(*disk.read_file(join({root, "/", path}))) + "\n";
  const std::vector<std::string> names = *(*tree)->list(path);
  for (const std::string& name : names)
    text += describe_tree(disk, root, join({path, "/", name}));
  return text;
}

}  // namespace coracle::nodeapi
