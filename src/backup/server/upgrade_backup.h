// SPDX-License-Identifier: GPL-2.0-or-later
// The backup that a server takes at its first start on the data of another release. It is an
// ordinary one, which that release can restore.
#pragma once

#include <string>

#include "cluster/host.h"
#include "config/config.h"
#include "store/disk/vault.h"

namespace coracle::control {

// It blocks, and returns the path. It tries the data directory before backup-dir, because a network
// share or a USB disk that hangs would keep the server from starting.
Result<std::string> take_upgrade_backup(cluster::Host host,
                                        const Config& config,
                                        const std::string& node_name,
                                        store::Store& store,
                                        const store::Vault& vault);

}  // namespace coracle::control
