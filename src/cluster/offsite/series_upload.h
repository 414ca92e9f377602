// SPDX-License-Identifier: GPL-2.0-or-later
// Brings one series up to date: uploads a backup if one is due, and applies the retention rule.
//
// The bucket is the only record of earlier uploads, and the S3 server's clock dates them. So a
// restart, a new leader or a wrong clock neither repeats nor skips a backup. All calls block.
#pragma once

#include <string>

#include "cluster/offsite/backup_name.h"
#include "cluster/offsite/backup_objects.h"

namespace coracle::cluster {

struct SeriesPolicy {
  std::string series;
  uint64_t owner = 0;
  Duration interval;
  size_t retention = 0;
};

class UploadContent {
 public:
  virtual Result<BackupKey> begin(BackupName& name) = 0;  // It sets name.key.
  virtual Result<std::string> read() = 0;                 // empty: the end

 protected:
  ~UploadContent() = default;
};

struct SeriesStatus {
  std::string url;  // of the owner's newest backup
  Wall time;
  bool is_new = false;
  Duration due_in;
};

Result<SeriesStatus> update_series(http::S3Client& client,
                                   const SeriesPolicy& policy,
                                   UploadContent& content,
                                   port::Random& random);

}  // namespace coracle::cluster
