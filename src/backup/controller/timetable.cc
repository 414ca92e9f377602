// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/timetable.h"

namespace coracle::backup {
namespace {

constexpr Duration kStoreClockJitter = minutes(1);
constexpr size_t kProblemBytesMax = 1024;

}  // namespace

void Timetable::set_series(Duration state_interval, std::vector<ScheduledClaim> claims) {
  claims.push_back({std::string(kStateSeries), {}, Schedule{state_interval}});
  std::map<std::string, Series, std::less<>> wanted;
  for (ScheduledClaim& claim : claims) {
    Series& series = wanted[claim.series];
    const auto known = series_.find(claim.series);
    if (known != series_.end() && known->second.uid == claim.uid) series = std::move(known->second);
    series.uid = std::move(claim.uid);
    series.schedule = std::move(claim.schedule);
  }
  series_ = std::move(wanted);
}

void Timetable::set_backups(std::span<const Backup> newest,
                            uint64_t cluster,
                            Wall store_time,
                            Mono now) {
  store_clock_.emplace(store_time, now);
  for (auto& [name, series] : series_)
    series.last.reset();
  for (const Backup& backup : newest) {
    const auto found = series_.find(backup.series);
    if (found == series_.end() || backup.owner != backup_owner(cluster, found->second.uid))
      continue;
    found->second.last = backup.time;
    // The age of a backup from the future is unknown.
    if (backup.time > store_time + kStoreClockJitter) found->second.last.reset();
  }
}

void Timetable::force(const std::string& series) {
  if (const auto found = series_.find(series); found != series_.end())
    found->second.is_forced = true;
}

void Timetable::force_all() {
  for (auto& [name, series] : series_)
    series.is_forced = true;
}

void Timetable::retry_soon() {
  for (auto& [name, series] : series_) {
    series.not_before = {};
    series.backoff.reset();
  }
}

// A claim with an invalid schedule is reported, and meanwhile follows that of the state.
std::optional<Mono> Timetable::due_at(const Series& series) const {
  const Schedule& schedule =
      *(series.schedule ? series.schedule : series_.find(kStateSeries)->second.schedule);
  if (series.is_forced) return series.not_before;
  const std::optional<Wall> next = schedule.next(series.last.value_or(Wall()));
  if (!next) return std::nullopt;
  if (!store_clock_ || !series.last) return series.not_before;
  return std::max(series.not_before, store_clock_->second + (*next - store_clock_->first));
}

std::optional<Mono> Timetable::next_due() const {
  std::optional<Mono> first;
  for (const auto& [name, series] : series_) {
    if (const std::optional<Mono> due = due_at(series))
      first = std::min(first.value_or(*due), *due);
  }
  return first;
}

bool Timetable::is_due(std::string_view name, Mono now, bool may_repeat) const {
  const auto found = series_.find(name);
  if (found == series_.end() || (found->second.round == round_ && !may_repeat)) return false;
  const std::optional<Mono> due = due_at(found->second);
  return due && *due <= now;
}

std::string Timetable::first_due_claim(Mono now) const {
  for (const auto& [name, series] : series_) {
    if (name != kStateSeries && is_due(name, now, false)) return name;
  }
  return {};
}

void Timetable::note_start(const std::string& name) {
  const auto found = series_.find(name);
  if (found == series_.end()) return;
  found->second.round = round_;
  found->second.was_forced =
      std::exchange(found->second.is_forced, false) || found->second.was_forced;
}

// An attempt that always fails near its end must not keep pausing Pods, or use up a metered link.
void Timetable::note_result(const TaskResult& result, Mono now) {
  const auto found = series_.find(result.series);
  if (found == series_.end()) return;
  Series& series = found->second;
  const bool was_forced = std::exchange(series.was_forced, false);
  series.outcome = result.backup ? Result<>() : result.backup.error();
  if (result.backup) {
    series.last = result.backup->time;
    series.backoff.reset();
    series.not_before = {};
    return;
  }
  series.is_forced = series.is_forced || was_forced;
  const Duration interval =
      series.schedule && !series.schedule->cron ? series.schedule->interval : minutes(12 * 60);
  series.not_before = now + std::max(series.backoff.next(),
                                     result.was_costly ? Duration{interval.ns / 8} : Duration());
}

std::string Timetable::problem() const {
  std::string text;
  for (const auto& [name, series] : series_) {
    const bool is_unserved =
        name != kStateSeries && series.schedule && !series.schedule->next(Wall()) && !series.last;
    const std::string_view cause =
        !series.outcome    ? std::string_view(series.outcome.error().message)
        : !series.schedule ? std::string_view(series.schedule.error().message)
        : is_unserved      ? "it is labelled for backup, but has no backup and no schedule"
                           : "";
    if (cause.empty() || text.size() >= kProblemBytesMax) continue;
    text += join(
        {text.empty() ? "" : "; ", name == kStateSeries ? "" : series_title(name) + ": ", cause});
  }
  return text;
}

bool Timetable::has_transient_failure() const {
  return std::ranges::any_of(series_, [](const auto& each) {
    return !each.second.outcome && is_transient(each.second.outcome.error());
  });
}

std::optional<Wall> Timetable::last_success(bool of_state) const {
  std::optional<Wall> oldest;
  for (const auto& [name, series] : series_) {
    if ((name == kStateSeries) != of_state) continue;
    if (!series.last) return std::nullopt;
    oldest = std::min(oldest.value_or(*series.last), *series.last);
  }
  return oldest;
}

}  // namespace coracle::backup
