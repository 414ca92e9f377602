// SPDX-License-Identifier: GPL-2.0-or-later
// A restored server fences the servers of the backup and takes over their agents. Without --force
// it must not do that to a cluster that has a quorum, then or later (restore_guard.h). These files
// in the store's directory hold what it knows, until --force removes them:
//
//   unconfirmed-restore  the API addresses of the backup's servers, one a line
//   former-quorum        the address of one that had a quorum; from then on none is fenced
//   restore-in-use       empty: the restored cluster has other nodes, or has run for a day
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

struct UnconfirmedRestore {
  std::vector<port::Endpoint> servers;
  std::string former_quorum;  // empty: none was seen
  bool is_in_use = false;
};
// Nothing if the store was not restored, or was restored with --force.
std::optional<UnconfirmedRestore> read_unconfirmed_restore(port::Disk& disk,
                                                           const std::string& directory);
Result<> record_former_quorum(port::Disk& disk,
                              const std::string& directory,
                              const std::string& server);
Result<> record_restore_in_use(port::Disk& disk, const std::string& directory);

Error restored_cluster_still_runs(std::string_view alive);  // That server has a quorum.

}  // namespace coracle::cluster
