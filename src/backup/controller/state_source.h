// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster state as a backup file, on the event loop.
#pragma once

#include "cluster/cluster_files.h"
#include "cluster/host.h"
#include "config/config.h"
#include "store/disk/vault.h"
#include "store/replication/transport.h"
#include "store/store.h"

namespace coracle::backup {

// The parts of a server that backups use.
struct ServerContext {
  cluster::Host host;
  store::Store& store;
  const store::Vault& vault;
  const Config& config;
};

class StateSource {
 public:
  explicit StateSource(const ServerContext& context);

  // False: the end. Otherwise it fills the empty `piece`, or leaves it empty if nothing is ready.
  Result<bool> next(std::string& piece);

 private:
  Result<> open(Result<cluster::ClusterFiles> files);

  const ServerContext& context_;
  const Mono deadline_;
  Result<> opened_;
  std::unique_ptr<store::SnapshotSource> backup_;
  port::JobHandle reading_;
};

}  // namespace coracle::backup
