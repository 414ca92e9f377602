// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/backup_writer.h"

#include "api/credential_records.h"
#include "base/log.h"
#include "base/metrics.h"
#include "cluster/recovery/revocations.h"

namespace coracle::backup {
namespace {

constexpr Duration kRoundSpacing = seconds(1);
constexpr Duration kProgressInterval = seconds(1);
constexpr Duration kRoundHangsAfter = minutes(60);

constinit metrics::Family last_upload(
    {metrics::Endpoint::kServer, metrics::Type::kGauge,
     "coracle_backup_upload_last_success_timestamp_seconds",
     "The time of the newest backup in the repository; for claims, the oldest such time.",
     "content"});

}  // namespace

BackupWriter::BackupWriter(Parts parts, BackupSettings settings, Callback<> on_status)
    : parts_(std::move(parts)),
      settings_(std::move(settings)),
      on_status_(std::move(on_status)),
      timer_(parts_.server.host.clock().timer(*this)) {
  review_soon();
}

void BackupWriter::review_soon() {
  if (!round_ && (!std::exchange(needs_review_, true) || !timer_->armed()))
    timer_->arm(now() + kRoundSpacing);
  needs_review_ = true;
}

// A rotation of secrets.key shows in the Secrets that are written again.
void BackupWriter::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_secret = &object.kind() == &api::kSecret;
  const bool is_target =
      is_secret && object.name() == settings_.secret && object.ns() == api::kRecordNamespace;
  if (is_target) {
    round_.reset();
    parts_.requests.fail_all(
        fail(Code::kUnavailable, "the settings of the bucket have changed meanwhile"));
    memory_ = {};
    timetable_.forget_backups();
    not_before_ = {};
    backoff_.reset();
  }
  if (is_target || changes_labelled_claims(change)) {
    timetable_.retry_soon();
    review_soon();
  }
  if (settings_.interval > Duration() &&
      cluster::is_new_revocation(change, parts_.server.host.clock().trusted())) {
    timetable_.force(std::string(kStateSeries));
    review_soon();
  }
  if (key_ && key_ != parts_.server.vault.newest_key_id()) review_soon();
}

void BackupWriter::on_request() {
  not_before_ = {};
  memory_.settled.clear();
  if (!round_) timer_->arm(now());
}

void BackupWriter::arm() {
  const std::optional<Mono> due =
      parts_.requests.has_work() || needs_review_ ? now() : timetable_.next_due();
  if (parts_.requests.has_work())
    timer_->arm(now());
  else if (due)
    timer_->arm(std::max({*due, not_before_, now() + kRoundSpacing}));
}

// During a round, the timer shows the progress and finds a job that hangs.
void BackupWriter::on_alarm(port::Timer&) {
  if (round_) {
    parts_.requests.show_progress(round_->uploaded_bytes());
    timer_->arm(now() + kProgressInterval);
    if (now() - round_->last_contact() < kRoundHangsAfter || !round_problem_.empty()) return;
    round_problem_ = "a backup has made no progress for an hour";
    return publish();
  }
  if (!parts_.server.store.is_indexed()) return timer_->arm(now() + kIndexPoll);
  needs_review_ = false;
  timetable_.set_series(settings_.interval,
                        labelled_claims(parts_.server.store, settings_.interval));
  if (const std::optional<uint32_t> key = parts_.server.vault.newest_key_id();
      std::exchange(key_, key) != key) {
    timetable_.forget_backups();
    memory_ = {};
  }
  const std::optional<Mono> due = timetable_.next_due();
  if (!parts_.requests.has_work() && (!due || std::max(*due, not_before_) > now())) {
    publish();
    return arm();
  }
  if (Result<> started = start_round(); !started)
    on_round_done(std::move(started).error(), std::move(memory_));
}

Result<> BackupWriter::start_round() {
  const ServerContext& server = parts_.server;
  has_listed_ = false;
  if (!key_) return fail(Code::kUnavailable, "secrets.key does not exist yet");
  Target target = TRY(
      read_target(server.store, settings_, static_cast<size_t>(server.config.backup_retention)));
  timetable_.begin_round();
  if (parts_.requests.has_deletion()) memory_.snapshots.clear();
  RoundJob::Owner& owner = *this;
  round_.emplace(server, parts_.nodes, owner).start(std::move(target), std::exchange(memory_, {}));
  timer_->arm(now() + kProgressInterval);
  return {};
}

void BackupWriter::on_backups_listed(std::span<const Backup> newest,
                                     const std::string& url,
                                     Wall store_time) {
  const uint64_t cluster = parts_.server.store.membership().cluster();
  has_listed_ = true;
  place_ = url;
  newest_state_.clear();
  for (const Backup& backup : newest) {
    if (backup.series == kStateSeries && backup.cluster == cluster)
      newest_state_ = describe(backup);
  }
  unlabelled_ = unlabelled_successors(parts_.server.store, newest);
  timetable_.set_backups(newest, cluster, store_time, now());
}

void BackupWriter::note_start(const std::string& series) {
  timetable_.note_start(series);
  parts_.requests.note_start(series);
}

std::optional<Task> BackupWriter::next_task(bool is_urgent) {
  Requests& requests = parts_.requests;
  const std::string state(kStateSeries);
  if (is_urgent) requests.answer_finished({}, warning_);
  // A server without a quorum may have an old state, which must not count as the newest backup.
  if (requests.wants(state) || timetable_.is_due(state, now(), is_urgent)) {
    note_start(state);
    if (parts_.server.store.membership().standing().leader != raft::kNobody) return Task{};
    on_task_done({state, fail(Code::kUnavailable, "this server has no quorum")});
  }
  if (is_urgent) return std::nullopt;
  if (std::optional<Task> deletion = requests.take_deletion()) return deletion;
  while (true) {
    std::string series = requests.first_wanted_claim();
    if (series.empty()) series = timetable_.first_due_claim(now());
    if (series.empty()) return std::nullopt;
    Result<Task> task = claim_task(parts_.server.store, series, parts_.node_name);
    note_start(series);
    if (!task) {
      on_task_done({series, std::move(task).error()});
      continue;
    }
    for (const TaskClaim& claim : task->claims)
      note_start(claim.series);
    return std::move(*task);
  }
}

void BackupWriter::record_event(std::string_view series,
                                std::string_view reason,
                                std::string_view message) {
  const api::ObjectRef claim = claim_of_series(parts_.server.store, series);
  if (!claim) return;
  const cluster::Host& host = parts_.server.host;
  if (events_ == nullptr)
    events_ = std::make_unique<api::EventRecorder>(parts_.client, host.clock(), host.random(),
                                                   api::EventSource{"backup-controller", {}});
  events_->warning(*claim, reason, message);
}

void BackupWriter::on_task_done(const TaskResult& result) {
  if (result.backup && !result.series.empty())
    LOG(kInfo, "daemon: backup uploaded", kv("of", result.series), kv("url", result.url),
        kv("new_bytes", result.uploaded_bytes));
  if (result.backup && result.series == kStateSeries) newest_state_ = describe(*result.backup);
  if (!result.backup) record_event(result.series, "BackupFailed", result.backup.error().message);
  if (result.backup) std::erase(unlabelled_, result.series);
  timetable_.note_result(result, now());
  parts_.requests.note_result(result);
  publish();
}

void BackupWriter::take_report(const HousekeepingReport& report) {
  std::string warning;
  for (const auto& [series, text] : report.warnings) {
    // The backups of a deleted claim stay, but nobody needs a reminder of them.
    if (!series.empty() && !claim_of_series(parts_.server.store, series)) continue;
    warning += join({warning.empty() ? "" : "; ", text});
    record_event(series, "BackupShrank", text);
  }
  if (!unlabelled_.empty())
    warning += join({warning.empty() ? "" : "; ", series_title(unlabelled_.front()),
                     " was created again, and is no longer backed up; label it with ",
                     api::kBackupLabel, "=true, or with false"});
  if (!warning.empty() && warning != warning_)
    LOG(kWarn, "backup: check the backups", kv("warning", warning));
  warning_ = std::move(warning);
  may_not_delete_ = report.may_not_delete;
  if (report.has_found_damage) timetable_.force_all();
  Result<> outcome;
  if (!report.problem.empty())
    outcome = fail(report.has_found_damage ? Code::kUnavailable : Code::kConflict, report.problem);
  parts_.requests.answer_finished(outcome, warning_);
  round_problem_ = report.problem;
}

// A wrong endpoint must fail a command at once, so a failure counts as passing only after a
// listing.
void BackupWriter::on_round_done(Result<HousekeepingReport> report, HousekeepingMemory memory) {
  round_.reset();
  timer_->disarm();
  memory_ = std::move(memory);
  if (report) {
    take_report(*report);
  } else {
    round_problem_ = report.error().message;
    if (!has_listed_ && place_.empty()) report.error().code = Code::kConflict;
    parts_.requests.fail_all(report.error());
  }
  if (round_problem_.empty()) backoff_.reset();
  not_before_ = round_problem_.empty() ? Mono() : now() + backoff_.next();
  publish();
  arm();
}

std::string BackupWriter::problem() const {
  const std::string of_series = timetable_.problem();
  return join({round_problem_, round_problem_.empty() || of_series.empty() ? "" : "; ", of_series});
}

void BackupWriter::publish() {
  const std::string text = problem();
  if (!text.empty() && text != logged_problem_)
    LOG(kError, "daemon: backup upload failed", kv("error", text));
  logged_problem_ = text;
  for (const bool of_state : {true, false}) {
    if (const std::optional<Wall> time = timetable_.last_success(of_state))
      last_upload.set({of_state ? "state" : "claims"}, Duration{time->ns});
  }
  on_status_();
}

std::string BackupWriter::summary() const {
  if (const std::string text = problem(); !text.empty()) return "FAILED: " + text;
  if (newest_state_.empty()) return "none yet";
  return join({place_, ", the newest is ", newest_state_,
               may_not_delete_ ? "; the credentials may not delete, so all backups are kept" : "",
               warning_.empty() ? "" : "; WARNING: ", warning_});
}

}  // namespace coracle::backup
