// SPDX-License-Identifier: GPL-2.0-or-later
// Moves files between a claim and the node's kept data (storage/node/local/kept_store.h). All of it
// blocks.
#pragma once

#include <string>

#include "storage/handler/staging.h"
#include "storage/node/local/kept_store.h"

namespace coracle::nodeapi {

struct RecoveryTarget {
  Staging& staging;             // It is prepared.
  const port::NfsShare& share;  // of the claim, if it has one
  node::SpaceGuard& space;
};

// Pins the kept data or the stray directory `id`, and seals them as the copy of a transfer. They
// are copied only if they lie elsewhere than the claim. Otherwise the installation renames them.
Result<> stage_kept_data(const node::KeptStore& store,
                         const std::string& id,
                         const RecoveryTarget& target);
// After the installation: removes the record of data that were renamed into the claim.
Result<> forget_taken_source(const node::KeptStore& store, const std::string& id);

// Keeps a copy of `path` in the data directory, if it fits above the thresholds.
Result<> keep_as_copy(const node::KeptStore& store,
                      const std::string& path,
                      node::KeptRecord record,
                      const node::Thresholds& eviction);

}  // namespace coracle::nodeapi
