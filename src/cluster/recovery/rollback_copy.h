// SPDX-License-Identifier: GPL-2.0-or-later
// <data-dir>/rollback: the cluster's state of before an upgrade, in the form that the previous
// release restores, and a script that does so with that release's program (docs/upgrades.md).
#pragma once

#include <memory>
#include <string>

#include "cluster/recovery/data_format.h"
#include "cluster/time/cluster_time.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "store/store.h"

namespace coracle::cluster {

// Deletes the copy once the server has run for 30 days.
class RollbackCopy final : port::Alarm {
 public:
  RollbackCopy(std::string data_dir,
               port::Clock& clock,
               port::Disk& disk,
               port::JobQueue& job_queue,
               const ClusterTime& time);
  RollbackCopy(const RollbackCopy&) = delete;
  RollbackCopy& operator=(const RollbackCopy&) = delete;

  // Makes the copy if the data are of an older format, and records the current format. The store
  // must not have served anybody yet. Without room for the copy, the server starts all the same.
  void start(DataFormat found, store::Store& store);

 private:
  Result<> write(store::Store& store);
  void on_alarm(port::Timer& timer) override;

  const std::string data_dir_;
  const std::string directory_;
  port::Clock& clock_;
  port::Disk& disk_;
  port::JobQueue& job_queue_;
  const ClusterTime& time_;
  std::unique_ptr<port::Timer> timer_;
};

}  // namespace coracle::cluster
