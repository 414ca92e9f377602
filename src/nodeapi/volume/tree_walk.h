// SPDX-License-Identifier: GPL-2.0-or-later
// Lists the entries of a claim in sorted order, each directory before its children, while a Pod may
// change them. Sockets and entries that vanish are left out.
#pragma once

#include <map>
#include <string>

#include "node/image/tar.h"
#include "nodeapi/volume/directory_stack.h"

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

class TreeWalk {
 public:
  // `link_bytes_max` is for the paths of files whose other hard links have not come yet.
  TreeWalk(port::Tree& tree, size_t link_bytes_max)
      : tree_(tree),
        directories_(tree),
        link_bytes_max_(link_bytes_max) {}

  Result<bool> next(ClaimEntry& entry);  // false at the end
  // The last entry was replaced before it could be read, so next() looks at that name again.
  void repeat_last();
  size_t memory_bytes() const { return kWalkBytes + link_bytes_; }

 private:
  struct Linked {
    std::string path;
    uint32_t links_left = 0;
  };
  Result<> describe(ClaimEntry& entry);
  Result<> resolve_hard_link(ClaimEntry& entry, const port::FileStat& stat);
  void forget_last_link();

  port::Tree& tree_;
  DirectoryStack directories_;
  bool has_started_ = false;
  bool repeats_ = false;
  size_t attempts_ = 0;  // at the current name
  std::map<std::string, Linked> linked_;
  std::string last_key_;
  size_t link_bytes_ = 0;
  const size_t link_bytes_max_;
};

}  // namespace coracle::nodeapi
