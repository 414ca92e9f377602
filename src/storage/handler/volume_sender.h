// SPDX-License-Identifier: GPL-2.0-or-later
// Reads one claim of this node, for the target of a move. It has a queue of its
// own, so a disk that hangs costs one thread and delays no other claim.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "budget/pool.h"
#include "http/server.h"
#include "storage/handler/claim_directory.h"
#include "storage/handler/sync_source.h"

namespace coracle::nodeapi {

class VolumeSender final {
 public:
  VolumeSender(const VolumeHost& host, std::string volume);

  // `request` is one of sync_wire.h, and is authorized.
  Result<> begin(std::string_view request, std::string body, http::Response& response);
  void on_gone(http::Response& response) { forget(response); }
  bool is_idle() const { return requests_.empty() && queue_->waiting() == 0; }

 private:
  class AnswerJob;
  struct Request {
    http::Response* response = nullptr;
    std::string name;
    std::string body;
    port::JobHandle job;
  };
  void on_directory_opened(const Result<std::string>& path);
  void submit_requests();
  void forget(http::Response& response);

  const VolumeHost& host_;
  const std::string volume_;
  const std::unique_ptr<port::JobQueue> queue_;
  ClaimDirectory directory_{host_, *queue_, {this, &VolumeSender::on_directory_opened}};
  std::string path_;                  // empty until the directory is open
  std::shared_ptr<SyncSource> sync_;  // Only jobs use it.
  budget::Reservation sync_memory_;
  std::list<Request> requests_;
};

}  // namespace coracle::nodeapi
