// SPDX-License-Identifier: GPL-2.0-or-later
// When each series is due, and how its last attempt went. It has no clock and does no I/O.
//
// The repository is the only record of earlier backups, and the store's clock dates them. So a
// restart, a new leader or a device's wrong clock neither repeats nor skips a backup.
#pragma once

#include <map>

#include "backup/controller/claim_tasks.h"
#include "base/backoff.h"

namespace coracle::backup {

class Timetable {
 public:
  // The state is always among the series.
  void set_series(Duration state_interval, std::vector<ScheduledClaim> claims);
  // `newest` has a backup for each series and owner of the current repository.
  void set_backups(std::span<const Backup> newest, uint64_t cluster, Wall store_time, Mono now);
  void forget_backups() { store_clock_.reset(); }

  void force(const std::string& series);  // It is due until a backup has begun and succeeded.
  void force_all();
  void retry_soon();  // after a change that may have removed the cause of a failure

  std::optional<Mono> next_due() const;
  // A claim is taken once in a round, so that the round reaches its end.
  void begin_round() { ++round_; }
  bool is_due(std::string_view series, Mono now, bool may_repeat) const;
  std::string first_due_claim(Mono now) const;  // empty: none
  void note_start(const std::string& series);
  void note_result(const TaskResult& result, Mono now);

  std::string problem() const;  // empty: none
  bool has_transient_failure() const;
  // For claims, the oldest of their newest backups. Nothing if one has no backup or has failed.
  std::optional<Wall> last_success(bool of_state) const;

 private:
  struct Series {
    std::string uid;
    Result<Schedule> schedule{Schedule()};
    std::optional<Wall> last;
    bool is_forced = false;
    bool was_forced = false;  // when the running attempt began
    uint64_t round = 0;
    Mono not_before;
    Backoff backoff{seconds(2), minutes(10)};
    Result<> outcome;
  };

  std::optional<Mono> due_at(const Series& series) const;

  std::map<std::string, Series, std::less<>> series_;
  std::optional<std::pair<Wall, Mono>> store_clock_;  // nothing while the backups are unknown
  uint64_t round_ = 0;
};

}  // namespace coracle::backup
