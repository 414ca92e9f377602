// SPDX-License-Identifier: GPL-2.0-or-later
// The small part of a repository that each round checks. Over many rounds it visits all of it.
#pragma once

#include "backup/repository/index.h"

namespace coracle::backup {

struct SampleOptions {
  uint64_t turn = 0;            // It rises with each round.
  uint64_t uploaded_bytes = 0;  // A round that has cost more anyway checks more.
  bool removes_orphans = false;
};

// It reads some blobs of one pack, and compares a part of the list of packs with the index. It
// marks the packs that are damaged or missing, and then fails with kCorrupt. An orphan is a pack of
// an interrupted backup, which no index lists.
Result<> check_sample(Repository& repository, Index& index, const SampleOptions& options);

// It reads one JSON file, and replaces it by the cache's copy if it is damaged.
Result<> check_json_file(Repository& repository, std::string_view folder, const Id& id);

// It lists all packs, and marks those that are missing. The result is their number.
Result<size_t> find_missing_packs(Repository& repository, Index& index);

}  // namespace coracle::backup
