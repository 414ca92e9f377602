// SPDX-License-Identifier: GPL-2.0-or-later
// Applies revocations (revocations.h) to a store that was just restored and has not been opened.
#pragma once

#include <span>
#include <string>

#include "cluster/host.h"
#include "cluster/rotation_record.h"
#include "store/disk/vault.h"

namespace coracle::cluster {

struct RevocationMerge {
  size_t lists = 0;         // texts of the backup's cluster; those of other clusters are ignored
  size_t changed = 0;       // users, nodes and join tokens for which the backup knew less
  RotationRecord rotation;  // the latest in the backup and those lists; it is not applied
  bool is_rotation_later = false;  // It began after the backup.
};

// `directory` is that of the store. The texts may have any order and age.
Result<RevocationMerge> merge_revocations(Host host,
                                          const std::string& directory,
                                          const store::Vault& vault,
                                          std::span<const std::string> texts);
Result<> replace_rotation_record(Host host,
                                 const std::string& directory,
                                 const store::Vault& vault,
                                 const RotationRecord& rotation);

}  // namespace coracle::cluster
