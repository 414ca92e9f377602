// SPDX-License-Identifier: GPL-2.0-or-later
// The node's side of api/protocol.h for one backup. It decodes the steps, has a CaptureSession run
// them, and keeps the result of the last one for a repeated request.
#pragma once

#include "backup/api/protocol.h"
#include "backup/node/capture_session.h"
#include "storage/handler/sync_wire.h"

namespace coracle::backup {

// A caller that repeats no answered request may take the text.
using StepReply = Callback<Result<std::string>&&>;

class BackupSession final : port::Alarm {
 public:
  BackupSession(const SessionContext& context, uint64_t id);

  uint64_t id() const { return id_; }
  const CaptureSession& capture() const { return capture_; }

  // `fields` is at the Step. After an error there is no reply.
  Result<Handle> submit(uint64_t sequence, nodeapi::FieldReader& fields, StepReply reply);
  void cancel();

 private:
  Result<> begin(Step step, nodeapi::FieldReader& arguments);
  Result<> open(nodeapi::FieldReader& arguments);
  void on_step_done(Result<std::string> result);
  void on_alarm(port::Timer& timer) override;

  const SessionContext& context_;
  const uint64_t id_;
  CaptureSession capture_;
  const std::unique_ptr<port::Timer> timer_;
  uint64_t steps_ = 0;  // that have begun
  Step step_ = Step::kOpen;
  std::optional<Result<std::string>> result_;  // of the last of them
  StepReply reply_;
  bool has_request_ = false;  // It may have been cancelled, as when its connection is lost.
};

}  // namespace coracle::backup
