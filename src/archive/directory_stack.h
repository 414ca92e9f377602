// SPDX-License-Identifier: GPL-2.0-or-later
// The position of a depth-first walk in sorted order. Directories are listed in pages, so the
// memory is bounded however wide or deep the tree is.
#pragma once

#include <string>
#include <vector>

#include "port/disk.h"

namespace coracle::nodeapi {

// Whether the error only says that another process has removed or replaced the entry.
bool has_vanished(const Error& error);

class DirectoryStack {
 public:
  explicit DirectoryStack(port::Tree& tree, size_t page_bytes = 1024 * 1024)
      : tree_(tree),
        page_bytes_(page_bytes) {}

  bool empty() const { return levels_.empty(); }
  const std::string& path() const { return path_; }  // of the current directory; the root is ""
  void enter(const std::string& path);               // the root, or a child of the current one
  void leave();
  // The first name behind position(); empty if there is none, or if the directory has vanished.
  Result<std::string> peek();
  const std::string& position() const { return levels_.back().position; }
  void move_to(const std::string& name) { levels_.back().position = name; }

 private:
  struct Level {
    std::string position;
    port::Tree::Page page{{}, false};
    size_t next = 0;  // in the page
    size_t bytes = 0;
  };
  Result<> read_page();

  port::Tree& tree_;
  const size_t page_bytes_;
  std::string path_;
  std::vector<Level> levels_;
};

}  // namespace coracle::nodeapi
