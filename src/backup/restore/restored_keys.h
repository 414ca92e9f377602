// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses the CAs of a restored cluster. Those of the backup may have been replaced since, because
// somebody has stolen them, and the agents no longer trust them.
#pragma once

#include <optional>

#include "cluster/cluster_files.h"
#include "cluster/host.h"
#include "cluster/recovery/revocation_merge.h"

namespace coracle::cluster {

struct RestoredKeys {
  ClusterFiles files;
  std::optional<RotationRecord> rotation;  // It must replace the record of the backup.
  std::string report;                      // a line for the user
};

// It fails if neither the backup nor this device has the keys of the latest rotation in the lists,
// unless the option new-ca is set.
Result<RestoredKeys> choose_restored_keys(Host host,
                                          const Config& config,
                                          ClusterFiles backup,
                                          std::string_view secrets_keys,
                                          const RevocationMerge& lists);

}  // namespace coracle::cluster
