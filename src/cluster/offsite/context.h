// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of a server that uploads use.
#pragma once

#include "cluster/host.h"
#include "config/config.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::cluster {

struct OffsiteContext {
  Host host;
  store::Store& store;
  const store::Vault& vault;
  const Config& config;
};

}  // namespace coracle::cluster
