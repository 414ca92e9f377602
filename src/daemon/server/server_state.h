// SPDX-License-Identifier: GPL-2.0-or-later
// What a server has before it serves anybody. ServerStartup fills it, and the services refer to it.
#pragma once

#include <memory>

#include "cluster/identity.h"
#include "cluster/record_update.h"
#include "cluster/time/cluster_time.h"
#include "daemon/role.h"
#include "daemon/server/peer_side.h"
#include "daemon/server/server_config.h"
#include "store/disk/vault.h"

namespace coracle::daemon {

struct ServerState {
  ServerState(Platform& on, const Config& given, LifecycleInputs& lifecycle)
      : platform(on),
        inputs(lifecycle),
        config(given) {}
  ~ServerState() {
    if (peers) peers->close();
  }
  ServerState(const ServerState&) = delete;
  ServerState& operator=(const ServerState&) = delete;

  const Config& options() const { return config.options(); }
  const Layout& layout() const { return config.layout(); }
  const std::string& node_name() const { return layout().node_name; }
  cluster::RecordContext record_context() const {
    return {*store, platform.clock(), platform.random()};
  }
  // The store was opened before the cluster's settings were known, and needs others.
  bool has_outdated_store_options() const {
    return store_options.timing.tick != config.settings().timing.tick ||
           store_options.bytes_max != config.settings().store_bytes_max;
  }

  Platform& platform;
  LifecycleInputs& inputs;
  ServerConfig config;
  bool is_first_start = false;
  cluster::IdentityOptions identity_options;
  cluster::Identity identity;
  std::unique_ptr<cluster::ClusterTime> time;
  std::unique_ptr<PeerSide> peers;  // the store's transport
  store::Vault vault;
  store::StoreOptions store_options;
  std::unique_ptr<store::Store> store;
};

}  // namespace coracle::daemon
