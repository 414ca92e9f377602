// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle server --cluster-reset`: decides whether the store is reset (store/backup/reset.h) at
// this start, and reports what was kept.
//
// The flag acts once. A file in the data directory records that it was seen, and the first start
// without the flag removes that file, so a flag that is left in a unit file does no harm.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "config/config.h"
#include "store/backup/reset.h"

namespace coracle::cluster {

inline constexpr const char* kResetSeenFile = "/cluster-reset-done";  // below the data directory

// A reset is ignored while these have a quorum (quorum_probe.h).
std::vector<port::Endpoint> servers_to_probe_for_reset(port::Disk& disk,
                                                       const Config& config,
                                                       const store::StoreOptions& options);

// Before the store is opened with the same `options` and `vault`. `alive` is the probe's result.
Result<> reset_cluster_if_asked(Host host,
                                const Config& config,
                                const std::string& alive,
                                const store::StoreOptions& options,
                                store::Vault& vault);

// A device remembers the first version of its last recovery outside the store, so that restoring an
// older backup later does not repeat versions, whatever the clock says.
store::RecoveryOptions recovery_options(Host host, const std::string& data_dir);
Result<> record_recovery(port::Disk& disk,
                         const std::string& data_dir,
                         const store::RecoveryReport& report);

std::string former_member_names(const store::RecoveryReport& report);  // "gw1, gw3" or "none"

}  // namespace coracle::cluster
