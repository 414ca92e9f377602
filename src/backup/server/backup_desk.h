// SPDX-License-Identifier: GPL-2.0-or-later
// Answers `coracle backup` and takes the scheduled backups and those after revocations: pulls the
// store's backup piece by piece and has a job queue write it, so that the loop never waits for the
// disk. One backup at a time. The file is there whole, or not at all.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/controller/backup_controller.h"
#include "backup/server/backup_schedule.h"
#include "backup/server/backup_stream.h"
#include "cluster/cluster_files.h"
#include "cluster/report/node_condition.h"
#include "config/config.h"
#include "control/control.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::control {

class BackupDesk final : port::Alarm {
 public:
  struct Parts {
    store::Store& store;
    const store::Vault& vault;
    port::Clock& clock;
    port::JobQueues& queues;
    const Config& config;
    std::string node_name;
    const backup::BackupController& repository;  // for the status
  };

  BackupDesk(ControlServer& control, port::Disk& disk);
  ~BackupDesk();
  BackupDesk(const BackupDesk&) = delete;
  BackupDesk& operator=(const BackupDesk&) = delete;

  void open(Parts parts);
  void report_through(api::Client& client);  // until close()
  void close();                              // before the store is destroyed
  bool take(uint64_t token, const std::vector<std::string>& words);  // false: not about backups

 private:
  struct Request {
    uint64_t token = 0;
    std::string path;  // empty: a scheduled backup; "-": a stream; "+": after a revocation
  };
  using Written = BackupSchedule::Written;
  struct Run;
  class WriteJob;
  void on_alarm(port::Timer& timer) override;
  void on_confirmed(const Result<>& outcome);
  void on_change(const api::Change& change);
  void follow_settings();
  void enqueue(Request request);
  void back_up_revocations();
  void report_failure(const Error& error);
  std::string schedule_line() const;
  std::string schedule_json() const;
  void start_next();
  void begin(const Result<>& confirmed, Result<cluster::ClusterFiles> files);
  Result<> open_source(Run& run, Result<cluster::ClusterFiles> files);
  port::JobQueue& job_queue() const { return parts_->queues.queue(port::QueueName::kBackups); }
  void go_on(std::unique_ptr<Run> run);
  void end(Run& run, Result<> result);

  ControlServer& control_;
  port::Disk& disk_;
  std::optional<Parts> parts_;
  std::optional<std::string> cluster_interval_;  // that schedule_ was made with
  std::optional<BackupSchedule> schedule_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::Timer> revocation_timer_;
  std::optional<Result<Written>> last_scheduled_;  // for `coracle status`
  std::deque<Request> queue_;                      // the first one is under way
  std::unique_ptr<BackupStream> stream_;
  std::unique_ptr<cluster::NodeCondition> condition_;
  port::JobHandle finding_last_;
  port::JobHandle writing_;
  Handle confirmation_;
  Handle subscription_;
};

}  // namespace coracle::control
