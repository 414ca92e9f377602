// SPDX-License-Identifier: GPL-2.0-or-later
// The small part of a repository that each round checks. Over many rounds it visits all of it.
#pragma once

#include "backup/repository/index.h"

namespace coracle::backup {

struct SampleOptions {
  uint64_t turn = 0;                            // It rises with each round.
  uint64_t uploaded_bytes = 0;                  // A round that has cost more anyway checks more.
  bool is_metered = true;                       // Otherwise it looks for all packs.
  std::vector<ObjectEntry>* orphans = nullptr;  // It gets some of them.
};

// It reads some blobs of one pack, and compares a part of the list of packs with the index. It
// marks the packs that are damaged or missing, and then fails with kCorrupt. An orphan is a pack of
// an interrupted backup, which no index lists.
Result<> check_sample(Repository& repository, Index& index, const SampleOptions& options);

// Compares up to that many bytes of a JSON file with the cache's copy, which the writer relies on.
// If they differ, it uploads the copy.
Result<> check_json_file(Repository& repository,
                         std::string_view folder,
                         const Id& id,
                         uint64_t bytes_max);
// It lists all packs, and marks those that are missing. The result is their number.
Result<size_t> find_missing_packs(Repository& repository, Index& index);

}  // namespace coracle::backup
