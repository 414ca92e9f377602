// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the items of one catalog uploaded. A round visits them one after another, and an item that
// fails does not end it. Between rounds there is only a timer. Destruction cancels an upload.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "cluster/offsite/backup_source.h"
#include "cluster/offsite/context.h"

namespace coracle::cluster {

struct SeriesStatus;

class Uploader final : port::Alarm {
 public:
  class Listener {
   public:
    virtual void on_upload_result() = 0;

   protected:
    ~Listener() = default;
  };
  struct Options {
    std::string_view content;  // a constant: the label of the metric
    std::string secret;
    Duration interval;
  };

  Uploader(const OffsiteContext& context,
           BackupCatalog& catalog,
           Options options,
           Listener& listener);

  void check_soon();  // The items or the Secret have changed.
  const std::string& problem() const { return problem_; }
  const std::string& newest_url() const { return newest_url_; }

 private:
  class UploadJob;
  struct Round {
    std::vector<BackupItem> items;  // that are left; the last one is under way
    Mono next;                      // when the first item is due again
    std::optional<Wall> oldest;     // of the items' newest backups
    std::string problem;
    bool has_wasted_upload = false;
  };

  void on_alarm(port::Timer& timer) override;
  void start_item();
  void end_item(const Result<SeriesStatus>& status);
  void end_round();
  void report(const std::string& problem);

  const OffsiteContext& context_;
  BackupCatalog& catalog_;
  const Options options_;
  Listener& listener_;
  std::unique_ptr<port::Timer> timer_;
  Backoff backoff_{seconds(2), minutes(10)};
  Round round_;
  std::string problem_;
  std::string newest_url_;
  std::unique_ptr<BackupSource> source_;
  std::unique_ptr<port::InterruptibleQueue> queue_;  // only during a round
};

}  // namespace coracle::cluster
