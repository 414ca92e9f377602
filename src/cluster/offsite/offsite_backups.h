// SPDX-License-Identifier: GPL-2.0-or-later
// A server's part in backups to S3. It follows the cluster's settings, uploads while this server
// leads, and reports failures on its Node. The state and the claims have an Uploader each, so a
// large or hung claim does not delay the state.
#pragma once

#include <memory>
#include <string>

#include "cluster/offsite/state_catalog.h"
#include "cluster/offsite/uploader.h"
#include "cluster/report/node_condition.h"

namespace coracle::cluster {

class OffsiteBackups final : api::Feed,
                             api::Caller,
                             store::StandingListener,
                             port::Alarm,
                             Uploader::Listener {
 public:
  OffsiteBackups(const OffsiteContext& context,
                 api::Client& client,
                 BackupCatalog& claims,
                 std::string node_name);
  ~OffsiteBackups();
  OffsiteBackups(const OffsiteBackups&) = delete;
  OffsiteBackups& operator=(const OffsiteBackups&) = delete;

  void stop();                      // before the store is closed
  std::string status_line() const;  // empty if uploads are off

 private:
  void on_change(const api::Change& change) override;
  void on_answer(uint64_t token, Result<api::ObjectRef> answer) override;
  void on_standing() override { review_after({}); }
  void on_alarm(port::Timer& timer) override;
  void on_upload_result() override { condition_->set(problem()); }
  void review_after(Duration delay);
  void create_options_secret();
  bool is_on() const { return !secret_.empty() && interval_ > Duration{}; }
  std::string problem() const;

  const OffsiteContext context_;
  api::Client& client_;
  StateCatalog state_{context_};
  BackupCatalog& claims_;
  const std::string node_name_;
  std::unique_ptr<port::Timer> review_;  // null after stop()
  Backoff backoff_{seconds(1), minutes(10)};
  std::string secret_;
  Duration interval_;
  std::unique_ptr<NodeCondition> condition_;
  std::unique_ptr<Uploader> state_uploader_;  // both or neither
  std::unique_ptr<Uploader> claim_uploader_;
};

}  // namespace coracle::cluster
