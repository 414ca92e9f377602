// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/time/cluster_time.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/time/clock_problem.h"
#include "port/save.h"

namespace coracle::cluster {

namespace {

constexpr Duration kUpdateInterval = seconds(5);
constexpr Duration kReportInterval = seconds(30);
constexpr Duration kReportLife = seconds(100);
constexpr Duration kNoticeable = seconds(1);
constexpr Duration kFirstSaveAfter = minutes(10);
constexpr Duration kSaveInterval = minutes(6 * 60);
constexpr Duration kConfirmAfter = minutes(14 * 24 * 60);
constexpr Duration kLongJump = minutes(30 * 24 * 60);
constexpr Duration kOffTimeMax = minutes(9 * 365 * 24 * 60);  // more comes from a wrong clock
constexpr int64_t kSlewDivisor = 16;  // a floor that is ahead of the clock runs slower by this part
constexpr size_t kExpiriesMax = 32;   // the latest are left to the regular saves

bool differ(Duration a, Duration b, Duration tolerance) {
  return std::abs(a.ns - b.ns) > tolerance.ns;
}

bool differ(std::optional<Wall> a, std::optional<Wall> b, Duration tolerance) {
  return a && b ? time_between(*a, *b) > tolerance : a.has_value() != b.has_value();
}

SavedTime read_saved_time(const std::string& path, port::Disk& disk, Wall build_date) {
  const Result<std::string> text = disk.read_file(path);
  SavedTime saved = text ? SavedTime::parse(*text) : SavedTime{};
  saved.minimum = std::max(saved.minimum, build_date);
  if (saved.floor > saved.minimum + kOffTimeMax) saved.floor.reset();
  if (saved.estimate > saved.minimum + kOffTimeMax) saved.estimate = saved.floor;
  if (saved.estimate) saved.estimate = std::max(*saved.estimate, build_date);
  return saved;
}

}  // namespace

// One at a time: the job queue may be busy with an image for minutes.
ClusterTime::ClusterTime(const std::string& data_dir,
                         port::Clock& clock,
                         port::Disk& disk,
                         port::JobQueue& job_queue)
    : path_(join({data_dir, kTimeFile})),
      clock_(clock),
      disk_(disk),
      job_queue_(job_queue),
      build_date_(clock.floor()),
      timer_(clock.timer(*this)),
      known_(read_saved_time(path_, disk, build_date_)),
      updated_at_(clock.now()),
      wall_lead_(clock.wall() - mono()),
      steady_since_(clock.now()) {
  if (known_.floor) saved_ = Received{{std::nullopt, known_.estimate}, updated_at_};
  decision_ = decide();
  announced_lead_ = decision_.lead;
  if (known_.estimate) estimate_lead_ = *known_.estimate - mono();
  clock_.use_source(this);
}

ClusterTime::~ClusterTime() {
  clock_.use_source(nullptr);
}

void ClusterTime::start_as_agent() {
  servers_ = 1;
  update();
}

void ClusterTime::start_as_server(store::Store& store, Callback<std::string_view> send_report) {
  store_ = &store;
  send_report_ = std::move(send_report);
  update();
}

Handle ClusterTime::subscribe_to_steps(Callback<Duration> on_step) {
  on_step_ = std::move(on_step);
  timer_->arm(clock_.now());
  return on_step_.handle();
}

void ClusterTime::on_connected() {
  sent_.reset();
  timer_->arm(clock_.now());
}

void ClusterTime::on_report(raft::NodeId member, std::string_view bytes) {
  const std::optional<ClockReport> report = ClockReport::decode(bytes);
  if (!report) return;
  received_[member] = {*report, clock_.now()};
  timer_->arm(clock_.now());
}

ClockReport ClusterTime::own_report() const {
  const SavedTime now = known();
  return {now.judge(clock_.wall(), build_date_), now.estimate};
}

ClusterTime::Decision ClusterTime::decide() const {
  std::vector<ClockReport> reports{own_report()};
  for (const auto& [member, each] : received_)
    reports.push_back(each.report.after(clock_.now() - each.at));
  const ClockVote result = vote(reports, servers_ == 0 ? 2 : servers_);
  return {result.time.value_or(clock_.floor()) - mono(), result.from_clock,
          servers_ != 0 && reports.size() * 2 > servers_};
}

// A clock that has just been set counts at once.
ClusterTime::Decision ClusterTime::current() const {
  if (!differ(clock_.wall() - mono(), wall_lead_, kNoticeable)) return decision_;
  timer_->arm(clock_.now());
  return decide();
}

Wall ClusterTime::cluster_time() const {
  return mono() + current().lead;
}

Duration ClusterTime::estimate_error() const {
  return estimate_lead_ ? current().lead - *estimate_lead_ : Duration{};
}

Wall ClusterTime::corrected_wall() const {
  const Wall wall = clock_.wall();
  if (received_.empty()) return wall;
  const Decision now = current();
  const Wall time = mono() + now.lead;
  return now.from_clock && time_between(wall, time) > kClockTolerance ? time : wall;
}

void ClusterTime::note_expiry(Wall at) {
  if (saved_ && at <= *saved_->report.estimate) return;
  if (!expiries_.insert(at).second) return;
  if (expiries_.size() > kExpiriesMax) expiries_.erase(std::prev(expiries_.end()));
  timer_->arm(clock_.now());
}

void ClusterTime::on_alarm(port::Timer&) {
  update();
  if (!on_step_.is_pending()) return;
  const Duration before = std::exchange(announced_lead_, decision_.lead);
  if (differ(decision_.lead, before, kClockTolerance)) on_step_(decision_.lead - before);
}

void ClusterTime::read_members() {
  const std::vector<store::Member>& members = store_->membership().members();
  const auto is_gone = [&](raft::NodeId id) {
    return std::ranges::find(members, id, &store::Member::id) == members.end();
  };
  std::erase_if(received_, [&](const auto& each) {
    return is_gone(each.first) || clock_.now() - each.second.at > kReportLife;
  });
  servers_ = members.size();
}

void ClusterTime::update() {
  if (store_ != nullptr) read_members();
  const Wall wall = clock_.wall();
  const Duration elapsed = clock_.now() - updated_at_;
  known_ = known();
  updated_at_ = clock_.now();
  wall_lead_ = wall - mono();
  if (known_.floor && wall < *known_.floor && known_.judge(wall, build_date_) == known_.floor)
    known_.floor = std::max(wall, *known_.floor + Duration{-elapsed.ns / kSlewDivisor});

  const Decision before = std::exchange(decision_, decide());
  const Wall time = mono() + decision_.lead;
  if (differ(decision_.lead, before.lead, kClockTolerance))
    note_step(decision_.lead - before.lead, before.from_clock);
  if (!decision_.from_clock) estimate_lead_ = decision_.lead;
  if (decision_.has_majority) remember(time);
  if (send_report_.is_pending()) report();
  if (is_save_due(time)) save();

  const bool is_wrong = time_between(wall, time) > kClockTolerance;
  if (!std::exchange(was_wrong_, is_wrong) && is_wrong)
    LOG(kWarn, "daemon: the clock differs from the cluster time", kv("cause", problem()));
  const auto next_expiry = expiries_.upper_bound(time);
  const Duration wait = next_expiry == expiries_.end() ? kUpdateInterval : *next_expiry - time;
  timer_->arm(clock_.now() + std::min(wait, kUpdateInterval));
}

void ClusterTime::note_step(Duration step, bool was_from_clock) {
  const Wall time = mono() + decision_.lead;
  const Wall before = time + step * -1;
  LOG(kInfo, "daemon: the cluster time stepped", kv("from", rfc3339(before)),
      kv("to", rfc3339(time)));
  steady_since_ = clock_.now();
  stepped_from_estimate_ = !was_from_clock;
  jumped_from_.reset();
  // A device that has never known the date counts from the day of its build.
  const bool knew_date = was_from_clock || before - known_.minimum > kClockTolerance;
  if (step > kLongJump && knew_date) jumped_from_ = before;
}

void ClusterTime::remember(Wall time) {
  known_.estimate = time;
  const bool is_confirmed = decision_.from_clock && clock_.now() - steady_since_ >= kConfirmAfter;
  if (is_confirmed) jumped_from_.reset();
  // Another server's clock can lower the floor, but never raise it above this device's clock.
  const Wall bound = std::min(time, own_report().clock.value_or(time));
  if (!known_.floor) saved_.reset();
  if (!known_.floor || is_confirmed || time < *known_.floor) known_.floor = bound;
}

void ClusterTime::report() {
  const ClockReport now = own_report();
  if (sent_ && clock_.now() - sent_->at < kReportInterval) {
    const ClockReport assumed = sent_->report.after(clock_.now() - sent_->at);
    if (!differ(now.clock, assumed.clock, kNoticeable) &&
        !differ(now.estimate, assumed.estimate, kNoticeable))
      return;
  }
  sent_ = Received{now, clock_.now()};
  send_report_(now.encode());
}

// After a step or an expiry, and once in a run. Beyond that only where the store writes anyway.
bool ClusterTime::is_save_due(Wall time) const {
  if (saving_.is_pending() || servers_ == 0 || !known_.estimate) return false;
  if (!saved_ || (!expiries_.empty() && *expiries_.begin() <= std::min(time, *known_.estimate)))
    return true;
  const Duration age = clock_.now() - saved_->at;
  if (differ(known_.estimate, saved_->report.after(age).estimate, kClockTolerance)) return true;
  if (!saved_in_this_run_) return age >= kFirstSaveAfter;
  return store_ != nullptr && store_->version() != saved_version_ && age >= kSaveInterval;
}

void ClusterTime::on_saved(const Result<>& outcome) {
  if (!outcome)
    LOG(kWarn, "daemon: cannot save the last known time", kv("error", outcome.error().message));
}

void ClusterTime::save() {
  expiries_.erase(expiries_.begin(), expiries_.upper_bound(*known_.estimate));
  saved_in_this_run_ = true;
  saved_ = Received{{std::nullopt, known_.estimate}, clock_.now()};
  if (store_ != nullptr) saved_version_ = store_->version();
  job_queue_.submit(saving_,
                    port::make_save_job(disk_, path_, known_.text(),
                                        [this](const Result<>& saved) { on_saved(saved); }));
}

std::string ClusterTime::problem() const {
  const Decision now = current();
  const Wall wall = clock_.wall();
  return describe_clock_problem({.wall = wall,
                                 .judged = own_report().clock,
                                 .cluster_time = mono() + now.lead,
                                 .from_clock = now.from_clock,
                                 .jumped_from = jumped_from_});
}

Wall time_without_daemon(const std::string& data_dir, const port::Clock& clock, port::Disk& disk) {
  const SavedTime saved = read_saved_time(join({data_dir, kTimeFile}), disk, clock.floor());
  return saved.judge(clock.wall(), clock.floor()).value_or(saved.estimate.value_or(clock.floor()));
}

}  // namespace coracle::cluster
