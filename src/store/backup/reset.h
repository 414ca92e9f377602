// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the store of one member into that of a new cluster of one voter, in place.
//
// Every entry of the log is applied, whether or not this member knows that it was committed: the
// leader may have acknowledged it. A marker file is written before the first such entry is applied
// and removed last. While it exists, open_store() completes the reset, so a power cut leaves either
// the old member unchanged or the new cluster.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "port/disk.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::store {

struct RecoveryOptions {
  // The first new version is above those of the state. These two keep it above those of a cluster
  // that was recovered from the same state earlier.
  Wall now = {};
  uint64_t earlier_first_version = 0;
  std::span<const raft::Entry> entries = {};  // applied after those of the log
};

struct RecoveryReport {
  uint64_t objects = 0;
  uint64_t last_version = 0;                // of the former cluster, as far as it was kept
  uint64_t unconfirmed_entries = 0;         // kept although they were not known to be committed
  uint64_t first_version = 0;               // of the new cluster
  std::vector<std::string> former_members;  // names, without this member
};

// The store must not be open. Uses `directory`, `entropy`, `self` and the log's sizes of `options`.
// kNotFound: there is no state to keep.
Result<RecoveryReport> reset_store(const StoreOptions& options,
                                   Vault& vault,
                                   port::Disk& disk,
                                   const RecoveryOptions& recovery = {});

bool reset_was_interrupted(const std::string& directory, port::Disk& disk);

}  // namespace coracle::store
