// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/store/lower_directories.h"

#include "base/bytes.h"
#include "base/separated.h"
#include "image/api/string_list.h"

namespace coracle::node {
namespace {

constexpr size_t kPathsBytesMax = 2048;  // leaves room for the upper and the work directory

}  // namespace

Result<std::string> lower_directories(port::Disk& disk,
                                      const std::vector<std::string>& layers,
                                      const LinkPlace& links) {
  std::vector<std::string> distinct;
  size_t bytes = 0;
  bool has_separator = false;
  for (size_t i = layers.size(); i-- > 0;) {
    add_once(distinct, layers[i]);
    bytes += layers[i].size() + 1;
    has_separator = has_separator || layers[i].find_first_of(":,\\") != std::string::npos;
  }
  if (bytes > kPathsBytesMax || has_separator) {
    const std::string relative = "l/" + links.name;
    const std::string directory = join({links.sandbox_directory, "/", relative});
    TRY(disk.remove_tree(directory));
    TRY(disk.make_directories(directory, 0700));
    const std::unique_ptr<port::Tree> tree = TRY(disk.tree(directory));
    for (size_t i = 0; i < distinct.size(); ++i) {
      TRY(tree->make_symlink(distinct[i], std::to_string(i)));
      distinct[i] = join({relative, "/", std::to_string(i)});
    }
  }
  return separated(distinct, ":");
}

}  // namespace coracle::node
