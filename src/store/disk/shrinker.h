// SPDX-License-Identifier: GPL-2.0-or-later
// Gives unused pages of the database back to the file system, a few MiB at a time. Runs on the
// state job queue, between flushes.
#pragma once

#include <string>

#include "port/disk.h"
#include "store/disk/database.h"

namespace coracle::store {

class Shrinker {
 public:
  // `disk_full`: every page counts.
  bool wanted(const Writer& writer, bool disk_full) const;
  Result<> step(Writer& writer, bool disk_full);  // does nothing unless wanted()

 private:
  bool unfinished_ = false;
};

}  // namespace coracle::store
