// SPDX-License-Identifier: GPL-2.0-or-later
// Follows the transfer of one volume to this node: runs the job of each phase, and then records the
// next phase. Without such a transfer it cleans up. All changes to the volume's directories run on
// its one queue, so they keep their order however slow the disk is.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "api/writer.h"
#include "base/backoff.h"
#include "storage/handler/claim_directory.h"
#include "storage/handler/receive_job.h"
#include "storage/handler/upload.h"

namespace coracle::nodeapi {

class VolumeReceiver final : ReceiveListener {
 public:
  VolumeReceiver(const VolumeHost& host, std::string volume);
  VolumeReceiver(const VolumeReceiver&) = delete;
  VolumeReceiver& operator=(const VolumeReceiver&) = delete;

  void reconcile();  // after a change of the volume, and regularly
  void remove_moved_claim();
  bool is_finished() const {
    return transfer_.id.empty() && is_step_done_ && queue_->waiting() == 0;
  }

  Result<> begin_upload(std::string_view id, http::Response& response);
  void on_gone(http::Response& response) { upload_.on_gone(response); }
  void write_status(json::Node status) const;

 private:
  bool reserve_memory();
  void enter(const api::VolumeTransfer& transfer);
  Result<> start_step(const VolumeView& view);
  void describe_volume(const VolumeView& view, ReceiveStep& step) const;
  Result<> check_kept_source() const;
  Result<> find_source(ReceiveStep& step) const;
  void report(const api::Object& volume);
  bool may_resume(const Error& error);
  void note_obstacle(const Error& error);

  void on_directory_opened(const Result<std::string>& path);
  void on_received(size_t bytes, std::string_view obstacle) override;
  Result<std::string> take_uploaded() override { return upload_.take(); }
  void on_step_done(const Result<>& outcome) override;
  void after_report();

  const VolumeHost& host_;
  const std::string volume_;
  const std::unique_ptr<port::InterruptibleQueue> queue_;
  ClaimDirectory directory_{host_, *queue_, {this, &VolumeReceiver::on_directory_opened}};
  std::string path_;  // empty until the directory is open
  budget::Reservation memory_;
  Upload upload_;

  api::VolumeTransfer transfer_;  // without a phase if none needs this node
  Mono entered_;
  bool is_step_done_ = false;
  api::TransferPhase next_phase_ = api::TransferPhase::kNone;  // still to be recorded
  bool has_live_copy_ = false;  // The last job was a complete live pass of this move.
  bool removes_claim_ = false;
  size_t failed_last_passes_ = 0;
  Backoff backoff_{milliseconds(500), seconds(30)};  // of the jobs
  Mono retry_at_;
  uint64_t received_bytes_ = 0;
  std::string obstacle_;
  std::string logged_error_;
  port::JobHandle job_;
  api::Writer writer_;
};

}  // namespace coracle::nodeapi
