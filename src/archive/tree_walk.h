// SPDX-License-Identifier: GPL-2.0-or-later
// Lists the entries of a claim in sorted order, each directory before its children, while a Pod may
// change them. Sockets and entries that vanish are left out.
#pragma once

#include <string>

#include "archive/directory_stack.h"
#include "archive/hard_links.h"
#include "archive/tar.h"

namespace coracle::nodeapi {

inline constexpr size_t kClaimPathBytesMax = 4090;
// The pages of names, one entry, and the buffers of whoever uses a walk.
inline constexpr size_t kWalkBytes = 3 * 1024 * 1024;

// The name is relative to the root, which is "". There are no extents.
struct ClaimEntry : node::TarEntry {
  uint64_t inode = 0;
  Wall changed;
  bool is_sparse = false;
  bool is_recent = false;  // Another write could leave `changed` as it is.
};

// These two refuse what an import would not take back. The second fills in the type and the
// metadata of the entry that has this name and status.
Result<port::FileStat> stat_entry(port::Tree& tree, const std::string& path);
Result<> describe_entry(port::Tree& tree, const port::FileStat& stat, node::TarEntry& entry);

class TreeWalk {
 public:
  TreeWalk(port::Tree& tree, const node::ScratchSpace& scratch)
      : tree_(tree),
        directories_(tree),
        links_(scratch) {}

  Result<bool> next(ClaimEntry& entry);  // false at the end

 private:
  Result<> describe(ClaimEntry& entry);
  Result<> resolve_hard_link(ClaimEntry& entry, const port::FileStat& stat);

  port::Tree& tree_;
  DirectoryStack directories_;
  node::HardLinks links_;
  bool has_started_ = false;
  bool repeats_ = false;  // The entry has vanished, and its name gets a second look.
};

}  // namespace coracle::nodeapi
