// SPDX-License-Identifier: GPL-2.0-or-later
// Turns blobs into backups: it puts a tree under the path of its series, checks that the repository
// has everything below it, and only then writes the snapshot. All calls block.
#pragma once

#include "backup/api/catalog.h"
#include "backup/repository/blob_reader.h"
#include "backup/repository/blob_writer.h"

namespace coracle::backup {

class SnapshotWriter {
 public:
  SnapshotWriter(Catalog& catalog, uint64_t cluster)
      : catalog_(catalog),
        repository_(catalog.current().repository),
        cluster_(cluster) {}

  Result<> open();  // It creates the repository if there is none.
  Repository& repository() { return repository_; }
  Index& index() { return index_; }
  BlobWriter& blobs() { return blobs_; }

  struct Totals {
    uint64_t bytes = 0;
    uint64_t entries = 0;
  };
  // Nothing if a blob below `tree` is missing or in a damaged pack. All blobs must be flushed.
  Result<std::optional<Totals>> check_tree(const Id& tree);

  // The one entry of `tree` is a directory with the last name of the series. `known` are its totals
  // if it was checked in this round.
  struct NewBackup {
    std::string series;
    std::string uid;
    Id tree;
    Wall time;
    std::optional<Totals> known = {};
    uint64_t mount_depth = 0;
  };
  Result<Backup> write(const NewBackup& backup);

 private:
  Result<> check_nothing_was_pruned();

  Catalog& catalog_;
  Repository& repository_;
  const uint64_t cluster_;
  Index index_{repository_};
  BlobWriter blobs_{repository_, index_};
};

// A directory that only holds the path of a series.
TreeNode path_directory(std::string_view name, const Id& subtree);

}  // namespace coracle::backup
