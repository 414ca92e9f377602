// SPDX-License-Identifier: GPL-2.0-or-later
// Finds a backup by an s3:// URL and reads it, for commands. All calls block.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "cluster/host.h"
#include "cluster/offsite/backup_objects.h"
#include "config/config.h"

namespace coracle::cluster {

inline constexpr std::string_view kS3Scheme = "s3://";

// It must not outlive the host. A command may block, so it uses the queue's sockets on its own
// thread.
struct BackupDownload {
  BackupDownload(Host host, http::S3Location location);

  std::unique_ptr<port::InterruptibleQueue> queue;
  http::S3Client client;
  BackupReader reader{client};
  std::string url;
  bool is_state = false;  // otherwise a claim's archive
  std::string notes;      // lines for the operator
};

// `url` names one backup, or the folder in which the newest of `series` is wanted.
Result<std::unique_ptr<BackupDownload>> open_backup_download(Host host,
                                                             const Config& config,
                                                             std::string_view url,
                                                             std::string_view series);

}  // namespace coracle::cluster
