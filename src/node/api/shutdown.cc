// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/shutdown.h"

#include <algorithm>

namespace coracle::node {

namespace {

constexpr Duration kShutdownPoll = milliseconds(50);
// A container gets 2 s for its signal after a preStop hook that took all the time.
constexpr Duration kKillMargin = seconds(5);
constexpr Duration kCriticalGraceMin = seconds(2);
constexpr Duration kReportTimeout = seconds(2);  // there may be no quorum

}  // namespace

Shutdown::Shutdown(port::Clock& clock,
                   StoppablePods& pods,
                   Duration grace,
                   ShutdownListener& listener)
    : clock_(clock),
      pods_(pods),
      listener_(listener),
      end_(clock.now() + grace),
      running_(count_sandboxes()),
      stage_end_(end_),
      timer_(clock.timer(*this)) {
  const bool has_critical = std::ranges::any_of(pods.stoppable_pods(), [](const StoppablePod* pod) {
    return pod->is_critical() && pod->has_sandbox();
  });
  if (has_critical) stage_end_.ns -= grace.ns / 3;
  timer_->arm(clock.now());
}

size_t Shutdown::count_sandboxes() {
  return static_cast<size_t>(
      std::ranges::count_if(pods_.stoppable_pods(), &StoppablePod::has_sandbox));
}

bool Shutdown::is_stage_finished() {
  const std::vector<StoppablePod*> pods = pods_.stoppable_pods();
  if (stage_ == Stage::kReporting)
    return clock_.now() >= stage_end_ || std::ranges::none_of(pods, &StoppablePod::is_reporting);
  bool is_finished = true;
  for (StoppablePod* pod : pods) {
    if (stage_ == Stage::kOrdinary && pod->is_critical()) continue;
    pod->shut_down(stage_end_);
    is_finished = is_finished && !pod->has_sandbox() && !pod->is_unmounting();
  }
  return is_finished || clock_.now() >= stage_end_ + kKillMargin;
}

void Shutdown::on_alarm(port::Timer&) {
  const Mono now = clock_.now();
  if (now >= progress_due_) {
    progress_due_ = now + seconds(1);
    listener_.on_shutdown_progress();
  }
  if (is_stage_finished()) {
    if (stage_ == Stage::kReporting)
      return listener_.on_shutdown_finished(running_ - std::min(running_, count_sandboxes()));
    stage_ = stage_ == Stage::kOrdinary ? Stage::kCritical : Stage::kReporting;
    stage_end_ =
        stage_ == Stage::kCritical ? std::max(end_, now + kCriticalGraceMin) : now + kReportTimeout;
  }
  timer_->arm(now + kShutdownPoll);
}

}  // namespace coracle::node
