// SPDX-License-Identifier: GPL-2.0-or-later
// A server's part in the backups to a repository. It follows the cluster's settings, and has a
// BackupWriter while it is the one to write: the leader for a bucket, and for a directory the
// server that has it. It reports that writer's problems on its Node, and answers the backup
// commands.
#pragma once

#include "backup/controller/backup_writer.h"
#include "backup/controller/options_secret.h"
#include "cluster/report/node_condition.h"

namespace coracle::backup {

// The first words on the control socket.
inline constexpr std::string_view kTargetCommand =
    "backup-target";                                           // Target::json(), with the writer
inline constexpr std::string_view kNowCommand = "backup-now";  // [SERIES...]; see requests.h
inline constexpr std::string_view kDeleteCommand = "backup-delete";  // [force] ID

class BackupController final : port::Alarm, RequestReplies {
 public:
  BackupController(const ServerContext& context,
                   const Nodes& nodes,
                   api::Client& client,
                   std::string node_name);
  BackupController(const BackupController&) = delete;
  BackupController& operator=(const BackupController&) = delete;

  void stop();                      // before the store is closed
  std::string status_line() const;  // empty if there is no repository

  // False: it is not one of the commands above. `replies` lasts until stop().
  bool take_command(uint64_t token, const std::vector<std::string>& words, RequestReplies& replies);

 private:
  void on_change(const api::Change& change);
  void on_standing() { review_after({}); }
  void on_alarm(port::Timer& timer) override;
  void on_writer_status();
  void reply(uint64_t token, const Result<std::string>& text) override {
    replies_->reply(token, text);
  }
  void show_progress(uint64_t token, uint64_t bytes) override {
    replies_->show_progress(token, bytes);
  }

  void review_after(Duration delay);
  void read_settings();
  std::string writer_name() const;  // empty without a leader
  Result<> check_holder() const;    // of a directory
  std::string problem_of_settings() const;
  Result<std::string> describe_target() const;
  Result<> add_request(uint64_t token, const std::vector<std::string>& words);

  const ServerContext context_;
  const Nodes nodes_;
  api::Client& client_;
  const std::string node_name_;
  std::unique_ptr<port::Timer> review_;  // null after stop()
  BackupSettings settings_;
  std::string invalid_settings_;
  OptionsSecret secret_;
  std::optional<cluster::NodeCondition> failure_;
  std::optional<cluster::NodeCondition> warning_;
  RequestReplies* replies_ = nullptr;
  Requests requests_{*this};
  std::unique_ptr<BackupWriter> writer_;
  Handle subscription_;
};

}  // namespace coracle::backup
