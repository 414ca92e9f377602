// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/memory/controller_pause.h"

#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/log.h"
#include "daemon/memory/largest_kind.h"

namespace coracle::daemon {
namespace {

constexpr uint32_t kKillsMin = 2;
constexpr Duration kPausePerKill = minutes(5);
constexpr Duration kPoll = seconds(5);
constexpr Duration kProvenAfter = minutes(10);  // of running; earlier kills then do not count

uint32_t kills_of(const budget::Budget& budget) {
  return budget.memory_kills != nullptr ? *budget.memory_kills : 0;
}

}  // namespace

// If one object was to blame, the quarantine gets its chance first.
bool ControllerPause::is_due(const ServerState& state) {
  const uint32_t kills = kills_of(state.platform.budget());
  return kills > kKillsMin ||
         (kills == kKillsMin && api::quarantined_objects(*state.store).empty());
}

ControllerPause::ControllerPause(ServerState& state,
                                 ControlPlane& control_plane,
                                 HeapGuard& heap_guard)
    : state_(state),
      control_plane_(control_plane),
      heap_guard_(heap_guard),
      condition_(
          control_plane.client(), state.platform.clock(), state.node_name(), "ControllersPaused"),
      timer_(state.platform.clock().timer(*this)) {
  const Mono now = state.platform.clock().now();
  const uint32_t kills = kills_of(state.platform.budget());
  if (!control_plane_.is_paused()) {
    condition_.set({});
    if (kills > 0) timer_->arm(now + kProvenAfter);
    return;
  }
  const Duration pause = kPausePerKill * std::min<int64_t>(kills - 1, 12);
  const ObjectCounts counts = count_objects(*state.store, state.platform.budget().shares);
  objects_at_start_ = objects_before_ = counts.all;
  paused_until_ = now + pause;
  const std::string advice =
      counts.advice.empty()
          ? "It has few objects, so look for other processes that take the device's memory"
          : counts.advice + ", by name or label: owners and namespaces are not cleaned up now";
  const std::string problem =
      join({"This server was killed for memory ", std::to_string(kills),
            " times, so it runs no scheduler and no controllers. ", advice,
            ". The controllers resume once a tenth of all objects is gone, or after ",
            std::to_string(pause.seconds() / 60), " minutes"});
  LOG(kError, "daemon: the controllers are paused", kv("error", problem));
  condition_.set(problem);
  timer_->arm(now + kPoll);
}

// It waits for the end of the deletions, which another kill would interrupt.
void ControllerPause::on_alarm(port::Timer&) {
  if (!control_plane_.is_paused()) {
    *state_.platform.budget().memory_kills = 0;
    return;
  }
  const Mono now = state_.platform.clock().now();
  const uint64_t objects = count_objects(*state_.store, state_.platform.budget().shares).all;
  const bool is_falling = objects < std::exchange(objects_before_, objects);
  if (!is_falling && (objects <= objects_at_start_ / 10 * 9 || now >= paused_until_))
    return resume();
  timer_->arm(now + kPoll);
}

void ControllerPause::resume() {
  LOG(kInfo, "daemon: the controllers resume");
  condition_.set({});
  control_plane_.resume_controllers();
  heap_guard_.on_pause_changed();
  timer_->arm(state_.platform.clock().now() + kProvenAfter);
}

}  // namespace coracle::daemon
