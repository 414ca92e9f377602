// SPDX-License-Identifier: GPL-2.0-or-later
// The claims with the label coracle.io/backup=true, as archives from the nodes that have them.
#pragma once

#include "cluster/offsite/backup_source.h"
#include "port/clock.h"
#include "streams/relay.h"

namespace coracle::nodeapi {

class ClaimBackups final : public cluster::BackupCatalog {
 public:
  ClaimBackups(const api::State& state, port::Clock& clock, streams::Agents& agents)
      : state_(state),
        clock_(clock),
        agents_(agents) {}

  std::vector<cluster::BackupItem> items() override;
  bool changes_items(const api::Change& change) const override;
  Result<std::unique_ptr<cluster::BackupSource>> open(const cluster::BackupItem& item) override;

 private:
  const api::State& state_;
  port::Clock& clock_;
  streams::Agents& agents_;
};

}  // namespace coracle::nodeapi
