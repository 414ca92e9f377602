// SPDX-License-Identifier: GPL-2.0-or-later
// A restored server fences the servers of the backup and takes over their agents. If they still
// work, the restore is probably a rehearsal or a mistake, so its first start on a network asks
// them. Until then, store/unconfirmed-restore lists their API addresses, one a line.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "config/config.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::cluster {

// For the freshly restored store in `directory`. Returns their API addresses; none
// if the backup is of a server on loopback.
Result<std::vector<port::Endpoint>> record_former_servers(port::Disk& disk,
                                                          const std::string& directory,
                                                          const store::Vault& vault);
Result<> confirm_restore(port::Disk& disk, const std::string& directory);

// Before the store is opened. Unset: no restore waits for confirmation. Empty with --force.
std::optional<std::vector<port::Endpoint>> servers_to_probe_for_restore(
    port::Disk& disk, const Config& config, const store::StoreOptions& options);
Error restored_cluster_still_runs(std::string_view alive);  // That server has a quorum.

}  // namespace coracle::cluster
