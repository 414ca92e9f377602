// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/server/backup_stream.h"

#include <utility>

#include "base/bytes.h"

namespace coracle::control {

namespace {

constexpr Duration kStreamIdleMax = minutes(2);

}  // namespace

BackupStream::BackupStream(port::Clock& clock, std::unique_ptr<store::SnapshotSource> source)
    : clock_(clock),
      id_(std::to_string(clock.now().ns)),
      source_(std::move(source)),
      idle_(clock.timer(*this)) {
  idle_->arm(clock_.now() + kStreamIdleMax);
}

Result<std::string> BackupStream::next(std::string_view id) {
  if (id != id_ || !source_) return backup_stream_ended();
  std::string piece;
  Result<bool> more = true;
  while (more && *more && piece.empty())
    more = source_->next(piece);
  if (more && *more) {
    idle_->arm(clock_.now() + kStreamIdleMax);
    return base64(piece);
  }
  idle_->disarm();
  source_.reset();
  if (!more) return std::move(more).error();
  return std::string();
}

Error backup_stream_ended() {
  return fail(Code::kExpired,
              "the backup is incomplete: its output was not read for two minutes, another `coracle "
              "backup -` began, or the server restarted");
}

}  // namespace coracle::control
