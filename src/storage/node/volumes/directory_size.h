// SPDX-License-Identifier: GPL-2.0-or-later
// Walks of a claim's directory that need little memory, however many entries it has.
#pragma once

#include <cstdint>
#include <string>

#include "port/disk.h"

namespace coracle::node {

// Calls `visit(name) -> Result<bool>` for each entry in order, until it returns false.
template <class Visit>
Result<> for_each_name(port::Tree& tree,
                       const std::string& path,
                       Visit visit,
                       size_t page_bytes = 256 * 1024) {
  for (std::string after;;) {
    const port::Tree::Page page = TRY(tree.list_after(path, after, page_bytes));
    for (const std::string& name : page.names) {
      if (!TRY(visit(name))) return {};
    }
    if (page.is_last || page.names.empty()) return {};
    after = page.names.back();
  }
}

struct DirectorySize {
  uint64_t bytes = 0;                  // of the allocated blocks
  uint64_t files = 0;                  // without directories
  uint64_t entries_left = UINT64_MAX;  // The walk stops when this is used up.
  bool is_complete = true;
};

void add_size(port::Tree& tree, const std::string& path, DirectorySize& sum);

}  // namespace coracle::node
