// SPDX-License-Identifier: GPL-2.0-or-later
// restic's snapshot files. What Coracle knows of a backup is in their tags, which restic keeps.
#pragma once

#include "backup/repository/repository.h"

namespace coracle::backup {

struct Snapshot {
  Id tree;
  Wall time;
  std::string path;     // the only one, without its first slash
  uint64_t number = 0;  // above all earlier ones of the repository; 0: it has no tags of Coracle
  uint64_t cluster = 0;
  std::string uid = {};  // of a claim
  uint64_t bytes = 0;    // of its files, without holes
  uint64_t entries = 0;
  uint64_t mount_depth = 0;
};

Result<Snapshot> read_snapshot(Repository& repository, const Id& id);
Result<Id> write_snapshot(Repository& repository, const Snapshot& snapshot);

}  // namespace coracle::backup
