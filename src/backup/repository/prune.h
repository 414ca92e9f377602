// SPDX-License-Identifier: GPL-2.0-or-later
// Frees the space of blobs that no snapshot uses, and merges small index files.
//
// The order is: new packs, new index files, the removal of the old index files, and last that of
// the packs. So a power cut leaves at most duplicates and packs that no index lists, which restic
// accepts. Before it removes a pack, it looks for a writer that may have read the old index.
// Writers in turn check after each snapshot that their index files still exist.
#pragma once

#include "backup/repository/index.h"

namespace coracle::backup {

struct PruneOptions {
  bool frees_space = true;    // Otherwise it only merges index files, and reads no tree.
  uint64_t repack_bytes = 0;  // that it may copy out of packs that are mostly unused, at least
  // A pack that these trees of removed snapshots did not use either may belong to an interrupted
  // backup. It stays until it is old, and for as long as that backup is being tried again.
  std::vector<Id> removed_trees = {};
  bool has_unfinished_backup = false;
  bool frees_new_packs = false;  // Such a pack goes at once.
  bool may_repack = true;  // Otherwise the blobs that are used stay where a reader expects them.
};

// Whether the index has every blob of these snapshots. If not, it has lost a file, and the packs
// that it does not list may hold their data.
Result<bool> is_index_complete(Repository& repository, Index& index, std::span<const Id> snapshots);

// `snapshots` are all that the repository has, sorted. Afterwards the index is outdated. It returns
// the bytes of the removed packs.
Result<uint64_t> prune(Repository& repository,
                       Index& index,
                       std::span<const Id> snapshots,
                       const PruneOptions& options);

}  // namespace coracle::backup
