// SPDX-License-Identifier: GPL-2.0-or-later
// Notices a data disk that is read-only, fails or hangs. A job opens an empty file for writing,
// and syncs it at every other probe. That writes nothing to flash, but the open waits for a frozen
// file system and the sync for the device.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "node/api/node_problem.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

class DiskMonitorListener {
 public:
  virtual void on_data_disk_changed() = 0;
  virtual void on_data_disk_probed() {}  // after each probe that has ended

 protected:
  ~DiskMonitorListener() = default;
};

inline constexpr std::string_view kDataDiskReadOnly = "DataDiskReadOnly";

// For a daemon that starts: it asks on the calling thread.
bool is_read_only(port::Disk& disk, const std::string& data_directory);

NodeProblem hanging_disk_problem(const std::string& data_directory);

class DiskMonitor final : port::Alarm {
 public:
  DiskMonitor(port::Clock& clock,
              port::Disk& disk,
              port::JobQueues& queues,
              std::string directory,
              DiskMonitorListener& listener);

  void check_at_start();  // notices a read-only disk before it returns
  void probe();           // does nothing while the last one is under way
  const NodeProblem& problem() const { return problem_; }
  // Even an open does not return, so the event loop must keep away from the disk.
  bool blocks_callers() const { return blocks_callers_; }

 private:
  class ProbeJob;
  enum class Step : uint8_t { kOpen, kSync };
  void submit(Step step);
  void on_probed(const Result<>& outcome, bool is_read_only);
  void on_alarm(port::Timer& timer) override;
  void report(NodeProblem problem);

  port::Clock& clock_;
  port::Disk& disk_;
  const std::string directory_;
  DiskMonitorListener& listener_;
  NodeProblem problem_;
  Step step_ = Step::kOpen;
  Mono step_began_;
  bool blocks_callers_ = false;
  bool is_sync_due_ = false;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::JobQueue> job_queue_;
  port::JobHandle jobs_;
};

}  // namespace coracle::node
