// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster state for uploads. It comes straight from the store, so an upload writes nothing to
// the device and works when the disk is full.
#pragma once

#include "cluster/offsite/backup_source.h"
#include "cluster/offsite/context.h"

namespace coracle::cluster {

class StateCatalog final : public BackupCatalog {
 public:
  explicit StateCatalog(const OffsiteContext& context) : context_(context) {}

  std::vector<BackupItem> items() override;
  Result<std::unique_ptr<BackupSource>> open(const BackupItem& item) override;

 private:
  const OffsiteContext& context_;
};

}  // namespace coracle::cluster
