// SPDX-License-Identifier: GPL-2.0-or-later
// The server that writes the repository: it starts a round when a backup is due or asked for, and
// hands out the round's tasks. Between rounds it has only a timer.
#pragma once

#include "api/event_recorder.h"
#include "backup/controller/requests.h"
#include "backup/controller/round_job.h"
#include "backup/controller/timetable.h"
#include "base/callback.h"

namespace coracle::backup {

class BackupWriter final : RoundJob::Owner, port::Alarm {
 public:
  struct Parts {
    const ServerContext& server;
    const Nodes& nodes;
    api::Client& client;
    Requests& requests;
    std::string node_name;
  };

  BackupWriter(Parts parts, BackupSettings settings, Callback<> on_status);

  void on_change(const api::Change& change);
  void on_request();

  std::string problem() const;  // These two are empty if there is none.
  const std::string& warning() const { return warning_; }
  std::string summary() const;  // for `coracle status`

 private:
  void on_alarm(port::Timer& timer) override;
  void on_backups_listed(std::span<const Backup> newest,
                         const std::string& url,
                         Wall store_time) override;
  std::optional<Task> next_task(bool is_urgent) override;
  void on_task_done(const TaskResult& result) override;
  bool has_unfinished_backup() const override { return timetable_.has_transient_failure(); }
  void on_round_done(Result<HousekeepingReport> report, HousekeepingMemory memory) override;

  Mono now() const { return parts_.server.host.clock().now(); }
  Result<> start_round();
  void review_soon();
  void arm();
  void note_start(const std::string& series);
  void take_report(const HousekeepingReport& report);
  void record_event(std::string_view series, std::string_view reason, std::string_view message);
  void publish();

  const Parts parts_;
  const BackupSettings settings_;
  Callback<> on_status_;
  const std::unique_ptr<port::Timer> timer_;
  Timetable timetable_;
  HousekeepingMemory memory_;
  std::optional<uint32_t> key_;  // of the repository that the timetable knows
  bool needs_review_ = true;     // of the labelled claims
  bool has_listed_ = false;      // in this round
  Backoff backoff_{seconds(2), minutes(10)};
  Mono not_before_;
  std::string round_problem_;
  std::string logged_problem_;
  std::string warning_;
  std::vector<std::string> unlabelled_;  // series, as of the start of the last round
  std::string place_;                    // the URL of the repository
  std::string newest_state_;
  bool may_not_delete_ = false;
  std::unique_ptr<api::EventRecorder> events_;  // made for the first Event
  std::optional<RoundJob> round_;
};

}  // namespace coracle::backup
