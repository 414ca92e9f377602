// SPDX-License-Identifier: GPL-2.0-or-later
// The entries that a pass of a move has found equal to the source's, so that the next pass need not
// read them. The list is a file in the order of the walk, and takes no memory. It is never synced,
// and must not be used after a failed pass or a restart.
#pragma once

#include <memory>
#include <string>

#include "archive/tree_walk.h"

namespace coracle::nodeapi {

class VerifiedFiles {
 public:
  Result<> open(port::Disk& disk, const std::string& path, bool has_earlier_pass);
  // Both are called in the order of the walk.
  bool was_verified(const ClaimEntry& entry);  // by the earlier pass, and has not changed since
  Result<> add(const ClaimEntry& entry);

 private:
  bool read_record();

  std::unique_ptr<port::File> earlier_;
  uint64_t offset_ = 0;
  std::string record_;
  std::unique_ptr<port::File> own_;
};

}  // namespace coracle::nodeapi
