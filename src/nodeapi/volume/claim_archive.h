// SPDX-License-Identifier: GPL-2.0-or-later
// The directory of a claim as a tar stream. A file has the size that it had when its turn came; if
// it shrinks meanwhile, zeros fill it up. A stream that fails has no closing blocks.
#pragma once

#include <memory>
#include <string>

#include "node/image/source.h"
#include "nodeapi/volume/tree_walk.h"

namespace coracle::nodeapi {

class ClaimArchive final : public node::ByteSource {
 public:
  // `tree` is open at `path`.
  ClaimArchive(port::Disk& disk,
               std::string path,
               std::unique_ptr<port::Tree> tree,
               size_t link_bytes_max)
      : disk_(disk),
        path_(std::move(path)),
        tree_(std::move(tree)),
        walk_(*tree_, link_bytes_max) {}

  Result<size_t> read(char* out, size_t bytes) override;
  size_t memory_bytes() const override { return walk_.memory_bytes(); }

 private:
  Result<> begin_entry();
  Result<> find_extents();
  Result<size_t> read_content(char* out, size_t bytes);

  port::Disk& disk_;
  const std::string path_;
  const std::unique_ptr<port::Tree> tree_;
  TreeWalk walk_;
  ClaimEntry entry_;
  std::unique_ptr<port::File> file_;
  size_t extent_ = 0;
  uint64_t content_bytes_ = 0;  // read of this entry
  std::string framing_;         // comes before more content
  size_t framing_sent_ = 0;
  bool has_ended_ = false;
};

}  // namespace coracle::nodeapi
