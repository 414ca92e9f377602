// SPDX-License-Identifier: GPL-2.0-or-later
// The durable set of Pods that this node runs: one empty file per UID in <data>/running. A node
// that boots without a quorum starts only these, because its copy of the cluster's state may still
// hold Pods that it has seen deleted. Files without content cannot be torn, and removing one needs
// no free space. The directory is synced in a job, once for a batch of changes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/callback.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

class RunningPods final : port::Alarm {
 public:
  RunningPods(port::Clock& clock,
              port::Disk& disk,
              port::JobQueues& queues,
              std::string data_directory,
              Callback<> on_removals_durable);
  RunningPods(const RunningPods&) = delete;
  RunningPods& operator=(const RunningPods&) = delete;

  // False if there was no set, as in a data directory of an older release.
  bool open();
  const std::set<std::string>& uids() const { return uids_; }
  void add(const std::string& uid);
  void remove(const std::string& uid);
  // True while a power cut could undo the removal of this Pod.
  bool is_removal_pending(const std::string& uid) const { return removals_.contains(uid); }
  void sync_soon();

 private:
  class SyncJob;
  void on_alarm(port::Timer& timer) override;
  void on_synced(uint64_t batch, const Result<>& outcome);
  std::string directory() const { return data_directory_ + "/running"; }

  port::Clock& clock_;
  port::Disk& disk_;
  port::JobQueue& file_queue_;
  port::JobQueue& job_queue_;  // for syncs
  const std::string data_directory_;
  Callback<> on_removals_durable_;
  std::set<std::string> uids_;
  std::map<std::string, uint64_t> removals_;  // UID -> the batch that makes it durable
  uint64_t next_batch_ = 1;
  bool dirty_ = false;
  bool created_ = false;  // the directory itself is not durable yet
  std::unique_ptr<port::Timer> timer_;
  port::JobHandle changes_;
  port::JobHandle jobs_;
};

}  // namespace coracle::node
