// SPDX-License-Identifier: GPL-2.0-or-later
// One export: it has a CaptureSession fix the instant, and then sends the archive as fast as the
// client takes it.
#pragma once

#include "backup/node/capture_session.h"
#include "http/server.h"

namespace coracle::backup {

class ExportSession final : port::Alarm {
 public:
  ExportSession(const SessionContext& context, std::string volume, std::string id);

  const std::string& volume() const { return volume_; }
  const std::string& id() const { return id_; }
  const CaptureSession& capture() const { return capture_; }

  // After an error, the response is still unanswered.
  Result<> begin(http::Response& response);
  Result<> attach(http::Response& response);  // The client asks again.
  void on_drained(http::Response& response);
  void on_gone(http::Response& response);

 private:
  enum class Phase : uint8_t { kOpening, kCapturing, kReady, kSending };

  void on_step_done(Result<std::string> result);
  void on_alarm(port::Timer& timer) override;
  void send(const std::string& piece);
  void end();

  const SessionContext& context_;
  const std::string volume_;
  const std::string id_;
  CaptureSession capture_;
  const std::unique_ptr<port::Timer> timer_;
  Phase phase_ = Phase::kOpening;
  Result<> outcome_;  // of the instant
  http::Response* response_ = nullptr;
};

}  // namespace coracle::backup
