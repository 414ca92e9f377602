// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/loop.h"

#include <ctime>
#include <utility>

#include "base/metrics.h"

namespace coracle::port_linux {
namespace {

constexpr Duration kNotableTurn = milliseconds(1);

constinit metrics::Family longest_turn(
    {metrics::Endpoint::kBoth, metrics::Type::kGauge, "coracle_event_loop_longest_turn_seconds",
     "CPU time of the longest turn of the event loop since the daemon started."});
constinit metrics::Family long_turns(
    {metrics::Endpoint::kBoth, metrics::Type::kHistogram, "coracle_event_loop_turn_seconds",
     "CPU time of the turns of the event loop that took at least 1 ms."});

Duration thread_cpu_time() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return seconds(now.tv_sec) + nanoseconds(now.tv_nsec);
}

}  // namespace

Loop::Loop() {
  ASSERT(uv_loop_init(&uv_) == 0);
  uv_idle_init(&uv_, &idle_);
  uv_prepare_init(&uv_, &prepare_);
  uv_check_init(&uv_, &check_);
  idle_.data = prepare_.data = check_.data = this;
  uv_prepare_start(&prepare_, on_prepare);
  uv_check_start(&check_, on_check);
}

Loop::~Loop() {
  uv_close(reinterpret_cast<uv_handle_t*>(&idle_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&prepare_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&check_), nullptr);
  uv_run(&uv_, UV_RUN_NOWAIT);  // close callbacks of all handles given up before
  ASSERT(uv_loop_close(&uv_) == 0);
}

void Loop::run() {
  uv_run(&uv_, UV_RUN_DEFAULT);
}

void Loop::on_idle(uv_idle_t* handle) noexcept {
  static_cast<Loop*>(handle->data)->run_deferred();
}

// Turn ends run a second time before the poll. After a long turn they wait until it is done, or
// everything that works in slices would get two of them between two polls.
void Loop::on_prepare(uv_prepare_t* handle) noexcept {
  constexpr Duration kLongTurn = milliseconds(5);
  Loop* loop = static_cast<Loop*>(handle->data);
  if (loop->now() - loop->polled_at_ < kLongTurn)
    loop->turn_ends_.run();
  else if (!loop->turn_ends_.empty())
    loop->stay_awake();
  loop->end_measured_turn();
  const bool stays_awake = uv_is_active(reinterpret_cast<uv_handle_t*>(&loop->idle_)) != 0;
  if (!stays_awake && loop->sleep_listener_ != nullptr) loop->sleep_listener_->before_sleep();
}

void Loop::on_check(uv_check_t* handle) noexcept {
  Loop* loop = static_cast<Loop*>(handle->data);
  loop->turns_++;
  loop->polled_at_ = loop->now();
  loop->turn_ends_.run();
}

void Loop::measure_turns() {
  cpu_time_ = thread_cpu_time();
}

// A turn lasts from one poll for input to the next.
void Loop::end_measured_turn() {
  if (!cpu_time_) return;
  const Duration now = thread_cpu_time();
  const Duration taken = now - std::exchange(*cpu_time_, now);
  if (taken >= kNotableTurn) long_turns.observe({}, taken);
  if (taken > longest_turn_) longest_turn.set({}, longest_turn_ = taken);
}

// An active idle handle makes the next poll return at once.
void Loop::stay_awake() {
  uv_idle_start(&idle_, on_idle);
}

void Loop::defer(Deferred& what) {
  if (what.linked()) return;
  deferred_[deferred_now_].push_back(what);
  stay_awake();
}

void Loop::run_deferred() {
  uv_idle_stop(&idle_);
  List<Deferred>& due = deferred_[deferred_now_];
  deferred_now_ = 1 - deferred_now_;
  while (Deferred* next = due.front()) {
    next->unlink();
    next->run_deferred();
  }
}

void Loop::at_turn_end(port::TurnEnd& what) {
  turn_ends_.add(what);
  stay_awake();
}

}  // namespace coracle::port_linux
