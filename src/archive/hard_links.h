// SPDX-License-Identifier: GPL-2.0-or-later
// Remembers the first name of each file that has several, in bounded memory. All calls may block.
#pragma once

#include "archive/scratch_table.h"

namespace coracle::node {

class HardLinks {
 public:
  explicit HardLinks(const ScratchSpace& scratch);

  // `identity` is any text that tells the file from all others. Empty: it has no name yet.
  Result<std::string> find(std::string_view identity) const;
  Result<> set(std::string_view identity, std::string_view name);

 private:
  ScratchTable<port::Extent> table_;
  ScratchFile names_;
};

}  // namespace coracle::node
