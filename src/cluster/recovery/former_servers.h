// SPDX-License-Identifier: GPL-2.0-or-later
// A restored server fences the servers of the backup and takes over their agents. If they still
// work, the restore is probably a rehearsal or a mistake, so its first start on a network asks
// them. Until then, store/unconfirmed-restore lists their API addresses, one a line.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "config/config.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::cluster {

// For the freshly restored store in `directory`. Returns the addresses, separated by commas; empty
// if the backup is of a server on loopback.
Result<std::string> record_former_servers(port::Disk& disk,
                                          const std::string& directory,
                                          const store::Vault& vault);
Result<> confirm_restore(port::Disk& disk, const std::string& directory);

// Before the store is opened. kConflict while a former server has a quorum, unless --force is
// given.
Result<> check_former_servers(Host host,
                              const Config& config,
                              const Identity& identity,
                              const store::StoreOptions& options);

}  // namespace coracle::cluster
