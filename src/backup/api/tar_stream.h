// SPDX-License-Identifier: GPL-2.0-or-later
// A tree of files as a tar archive. A stream that fails has no closing blocks.
#pragma once

#include "archive/hard_links.h"
#include "backup/repository/tree.h"

namespace coracle::backup {

class TarStream : public node::ByteSource {
 public:
  Result<size_t> read(char* out, size_t bytes) final;

 protected:
  explicit TarStream(const node::ScratchSpace& scratch) : links_(scratch) {}

  // The name is the path below the root, which is "". A directory precedes what it holds.
  virtual Result<bool> next_entry(TreeNode& entry) = 0;
  // Of that entry, from `offset` on, which only rises. It is valid until the next call.
  virtual Result<std::string_view> content_at(uint64_t offset) = 0;

 private:
  Result<> begin_entry();
  Result<> resolve_hard_link();

  node::HardLinks links_;
  TreeNode entry_;
  size_t extent_ = 0;
  uint64_t content_bytes_ = 0;  // read of this entry
  std::string framing_;         // comes before more content
  size_t framing_sent_ = 0;
  bool has_ended_ = false;
};

}  // namespace coracle::backup
