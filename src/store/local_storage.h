// SPDX-License-Identifier: GPL-2.0-or-later
// This member's state, the writers of its log and its database, and whether the disk keeps up.
#pragma once

#include <memory>
#include <optional>

#include "store/backup/row_stream.h"
#include "store/disk/appender.h"
#include "store/disk/flusher.h"
#include "store/state_machine.h"
#include "store/store_parts.h"

namespace coracle::store {

class LocalStorage {
 public:
  LocalStorage(StoreParts& parts, FlushListener& listener, DamageListener& damage_listener);

  bool waits_for_disk() const;
  bool stalled() const;
  void note_progress(bool has_backlog);

  void open_appender(RaftLog& recovered, AppendListener& listener) {
    appender_.emplace(
        Appender::Parts{*parts_.log, recovered, parts_.disk, parts_.log_queue, parts_.clock},
        listener);
  }
  void keep_reserve() { static_cast<void>(reserve_.keep()); }
  void save_keys() { parts_.vault.keep(parts_.database_queue, key_saves_); }

  StateMachine& state() { return state_; }
  const StateMachine& state() const { return state_; }
  Flusher& flusher() { return flusher_; }
  const Flusher& flusher() const { return flusher_; }
  std::optional<Appender>& appender() { return appender_; }
  const std::optional<Appender>& appender() const { return appender_; }
  const std::shared_ptr<StreamPins>& pins() const { return pins_; }

 private:
  StoreParts& parts_;

  Reserve reserve_;
  std::shared_ptr<StreamPins> pins_ = std::make_shared<StreamPins>();
  StateMachine state_;
  Flusher flusher_;
  std::optional<Appender> appender_;
  std::optional<Mono> blocked_since_;  // committed entries wait for this member's disk
  port::JobHandle key_saves_;
};

}  // namespace coracle::store
