// SPDX-License-Identifier: GPL-2.0-or-later
// The end of a round: retention, a sample, and the freeing of space. It blocks.
#pragma once

#include "backup/api/catalog.h"
#include "backup/repository/index.h"

namespace coracle::backup {

// What a server remembers between rounds. Forgetting it costs only requests and time.
struct HousekeepingMemory {
  std::vector<std::string> settled;  // repositories of former keys in which nothing will expire
  std::vector<Id> removed_trees;     // of the current repository, since it was last pruned
  bool may_have_parts = true;
  bool has_removed_headless_parts = false;
  std::optional<Mono> last_prune;
  bool has_checked_access_files = false;
  // Of the current repository. A long list of them is not fetched in every round.
  std::vector<Id> snapshots;
  size_t listed_snapshots = 0;
  Mono listed_at;
};

struct HousekeepingOptions {
  uint64_t cluster = 0;
  Retention retention;
  bool is_metered = true;  // The target is behind the uplink.
  uint64_t uploaded_bytes = 0;
  std::vector<Backup> deleted = {};  // by commands
  bool has_unfinished_backup = false;
  AcceptedShrinks accepted_shrinks = {};
  bool has_lasting_failure = false;  // of a backup of this round
  std::string lost_snapshots = {};   // a warning; while it stands, no space is freed
  bool has_listed_snapshots = true;  // Otherwise none expires.
};

struct HousekeepingReport {
  std::vector<std::pair<std::string, std::string>> warnings;  // with their series, or none
  bool may_not_delete = false;
  bool has_found_damage = false;
  std::string problem;
};

// `index` is that of the current repository. It is outdated afterwards.
HousekeepingReport keep_house(Catalog& catalog,
                              Index& index,
                              const HousekeepingOptions& options,
                              HousekeepingMemory& memory);

}  // namespace coracle::backup
