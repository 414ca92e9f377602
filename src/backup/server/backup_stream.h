// SPDX-License-Identifier: GPL-2.0-or-later
// A backup that a client of the control socket fetches piece by piece, for `coracle backup -`. It
// needs no room on the device, and the client's pace is the flow control.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "port/clock.h"
#include "store/replication/transport.h"

namespace coracle::control {

// {kBackupStream} answers "ID\nNOTES". {kBackupStream, ID} answers the next piece in base64, and an
// empty text after the last one.
inline constexpr const char* kBackupStream = "backup-stream";

// One at a time, because each holds an old state of the database. A new one ends the one before.
class BackupStream final : port::Alarm {
 public:
  BackupStream(port::Clock& clock, std::unique_ptr<store::SnapshotSource> source);

  const std::string& id() const { return id_; }
  Result<std::string> next(std::string_view id);

 private:
  void on_alarm(port::Timer&) override { source_.reset(); }

  port::Clock& clock_;
  const std::string id_;
  std::unique_ptr<store::SnapshotSource> source_;
  std::unique_ptr<port::Timer> idle_;
};

Error backup_stream_ended();

}  // namespace coracle::control
