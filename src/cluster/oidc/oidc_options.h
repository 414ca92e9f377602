// SPDX-License-Identifier: GPL-2.0-or-later
// A server's options authentication-config and oidc-*. Other servers lack its files, so the cluster
// setting authentication-config holds the whole AuthenticationConfiguration, as JSON.
#pragma once

#include "config/config.h"
#include "port/disk.h"

namespace coracle::cluster {

// Replaces Config::authentication_config by that setting. After an error the server states none, so
// the cluster's stays in force.
Result<> resolve_oidc_options(Config& config, port::Disk& disk);

}  // namespace coracle::cluster
