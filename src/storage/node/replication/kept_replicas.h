// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the replicas of a deleted volume into kept data (storage/node/local/kept_store.h).
#pragma once

#include <string>

#include "storage/api/replication.h"
#include "storage/node/local/kept_store.h"
#include "storage/node/replication/replica_files.h"

namespace coracle::node {

struct DeletedVolume {
  DirectoryOwner owner;
  api::ReplicationRecord record;
  std::string node;  // this one
  std::string date;
};

// It blocks, and can be repeated after a power cut. Afterwards `paths.data` is gone.
Result<> keep_replicas(const KeptStore& store,
                       const ReplicaPaths& paths,
                       const DeletedVolume& volume);

// The path of this node's newest replica of a volume; empty if it has none, or DRBD uses it. It
// blocks.
std::string find_replica_image(const KeptStore& store, const std::string& volume);

}  // namespace coracle::node
