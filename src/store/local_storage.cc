// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/local_storage.h"

namespace coracle::store {

namespace {

// Longer than the slowest sync that a working card is expected to take.
constexpr Duration kStallAfter = seconds(6);

}  // namespace

LocalStorage::LocalStorage(StoreParts& parts,
                           FlushListener& listener,
                           DamageListener& damage_listener)
    : parts_(parts),
      reserve_(parts.disk, parts.options.directory + kReserveFile),
      state_(parts.clock,
             *parts.reader,
             parts.vault,
             damage_listener,
             {.large_bytes = parts.options.large_history_bytes}),
      flusher_({parts.writer, state_.memtable(), *parts.log, parts.clock, parts.database_queue,
                pins_, reserve_, parts.disk, parts.options},
               listener) {}

// Such a member cannot vote, not even for itself, and a vote that it has given is still being
// written. A campaign would only cancel the election that is under way.
bool LocalStorage::waits_for_disk() const {
  return appender_->writing_for() >= parts_.options.timing.tick;
}

bool LocalStorage::stalled() const {
  if (appender_->writing_for() >= kStallAfter) return true;
  return blocked_since_ && parts_.clock.now() - *blocked_since_ >= kStallAfter * 2;
}

// A flush may need several syncs, so the state job queue is given longer than the log.
void LocalStorage::note_progress(bool has_backlog) {
  if (!has_backlog || !flusher_.busy()) return blocked_since_.reset();
  if (!blocked_since_) blocked_since_ = parts_.clock.now();
}

}  // namespace coracle::store
