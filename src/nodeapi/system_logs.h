// SPDX-License-Identifier: GPL-2.0-or-later
// The kubelet's /logs/: the files below /var/log, and lists of its directories. No symlink leads
// out of it, because Pods that mount the directory can create them.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "nodeapi/transfers/transfers.h"
#include "port/disk.h"

namespace coracle::nodeapi {

class SystemLogs {
 public:
  SystemLogs(port::Disk& disk, port::JobQueues& queues, std::string directory);

  static bool takes(std::string_view path) { return path == "/logs" || path.starts_with("/logs/"); }
  Result<> begin(const http::Request& request, http::Response& response);
  void on_drained(http::Response& response) { transfers_.on_drained(response); }
  void on_gone(http::Response& response);

 private:
  port::Disk& disk_;
  const std::string directory_;
  std::unique_ptr<port::JobQueue> job_queue_;
  Transfers transfers_{*job_queue_};
  std::map<http::Response*, port::JobHandle> lookups_;
};

}  // namespace coracle::nodeapi
