// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/directory_size.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kMeasuredDepthMax = 64;

void add_entry_size(port::Tree& tree, const std::string& path, size_t depth, DirectorySize& sum) {
  const Result<port::FileStat> found = tree.stat(path);
  if (!found) return;
  const bool is_directory = found->type == port::FileType::kDirectory;
  sum.bytes += found->allocated / (is_directory ? 1 : std::max<uint32_t>(found->links, 1));
  sum.files += is_directory ? 0 : 1;
  if (!is_directory) return;
  const auto add = [&](const std::string& name) -> Result<bool> {
    if (sum.entries_left == 0) return sum.is_complete = false;
    --sum.entries_left;
    add_entry_size(tree, join({path, "/", name}), depth + 1, sum);
    return true;
  };
  const size_t page_bytes = depth < 4 ? 256 * 1024 : 32 * 1024;
  if (depth == kMeasuredDepthMax || !for_each_name(tree, path, add, page_bytes))
    sum.is_complete = false;
}

}  // namespace

void add_size(port::Tree& tree, const std::string& path, DirectorySize& sum) {
  add_entry_size(tree, path, 0, sum);
}

}  // namespace coracle::node
