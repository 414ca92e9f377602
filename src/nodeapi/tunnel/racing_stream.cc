// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/tunnel/racing_stream.h"

#include <algorithm>
#include <utility>

#include "port/close_reasons.h"

namespace coracle::nodeapi {
namespace {

constexpr Duration kRepeatPath = milliseconds(500);

}  // namespace

class RacingStream::Attempt final : public port::StreamEvents {
 public:
  Attempt(RacingStream& race, const RacePlan::Path& given)
      : index(race.attempts_.size()),
        path(given),
        due(race.clock_.now() + given.delay),
        race_(race) {}

  const size_t index;
  const RacePlan::Path path;
  std::optional<Mono> due;
  std::unique_ptr<port::Stream> stream;
  bool was_tried = false;

 private:
  void on_connected() override { race_.win(*this); }
  void on_bytes(std::string_view bytes) override {
    race_.timer_->disarm();
    race_.events_->on_bytes(bytes);
  }
  void on_drained() override { race_.events_->on_drained(); }
  void on_closed(std::string_view why) override {
    if (race_.winner_ != nullptr) {
      race_.timer_->disarm();
      return race_.events_->on_closed(why);
    }
    race_.lose(*this, why);
    race_.advance();
  }

  RacingStream& race_;
};

RacingStream::RacingStream(port::Clock& clock,
                           std::unique_ptr<PathDialer> dialer,
                           const RacePlan& plan,
                           port::StreamEvents& events)
    : clock_(clock),
      dialer_(std::move(dialer)),
      peer_(plan.peer),
      awaits_bytes_(plan.awaits_bytes),
      deadline_(clock.now() + kDialTimeout),
      events_(&events),
      timer_(clock.timer(*this)) {
  for (const RacePlan::Path& path : plan.paths)
    attempts_.push_back(std::make_unique<Attempt>(*this, path));
  advance();
}

RacingStream::~RacingStream() = default;

void RacingStream::start_due() {
  for (size_t i = 0; i < attempts_.size() && !has_given_up_; ++i) {
    Attempt& attempt = *attempts_[i];
    const bool is_idle =
        std::ranges::none_of(attempts_, [](const auto& each) { return each->stream != nullptr; });
    const bool is_next = is_idle && !attempt.was_tried && !attempt.path.is_last_resort;
    if (!attempt.due || (*attempt.due > clock_.now() && !is_next)) continue;
    // Paths with the same delay start together.
    for (const auto& other : attempts_) {
      if (is_next && !other->was_tried && other->path.delay == attempt.path.delay)
        other->due = clock_.now();
    }
    attempt.due.reset();
    attempt.was_tried = true;
    Result<std::unique_ptr<port::Stream>> dialed = dialer_->dial(i, attempt);
    if (dialed)
      attempt.stream = std::move(*dialed);
    else
      lose(attempt, dialed.error().message);
  }
}

// The listener hears of a failure only from the timer, never from inside its own call.
void RacingStream::advance() {
  start_due();
  Mono next = deadline_;
  bool has_hope = false;
  for (const auto& attempt : attempts_) {
    has_hope = has_hope || attempt->due || attempt->stream != nullptr;
    next = std::min(next, attempt->due.value_or(deadline_));
  }
  if (has_hope) return timer_->arm(next);
  give_up();
}

void RacingStream::lose(Attempt& attempt, std::string_view why) {
  // The node itself says so.
  const bool is_final = why == port::kConnectionRefused && attempt.path.repeats;
  if (is_final || (reason_.empty() && dialer_->is_of_interest(attempt.index, why))) reason_ = why;
  attempt.stream.reset();
  if (attempt.path.repeats) attempt.due = clock_.now() + kRepeatPath;
  if (is_final) give_up();
}

void RacingStream::give_up() {
  has_given_up_ = true;
  winner_ = nullptr;
  for (const auto& attempt : attempts_) {
    attempt->due.reset();
    attempt->stream.reset();
  }
  timer_->arm(clock_.now());
}

void RacingStream::win(Attempt& attempt) {
  for (const auto& other : attempts_) {
    other->due.reset();
    if (other.get() != &attempt) other->stream.reset();
  }
  winner_ = attempt.stream.get();
  reason_.clear();
  if (awaits_bytes_ && !attempt.path.is_tunnel)
    timer_->arm(deadline_);
  else
    timer_->disarm();
  if (paused_) winner_->pause_reading(true);
  if (!early_.empty()) winner_->send(std::exchange(early_, {}));
  events_->on_connected();
}

void RacingStream::on_alarm(port::Timer&) {
  const bool timed_out = clock_.now() >= deadline_;
  if (!timed_out && !has_given_up_) return advance();
  give_up();
  timer_->disarm();
  const std::string why = dialer_->on_failed(reason_, timed_out);
  events_->on_closed(why);
}

void RacingStream::send(std::string bytes) {
  if (winner_ != nullptr) return winner_->send(std::move(bytes));
  if (!has_given_up_) early_ += bytes;
}

void RacingStream::pause_reading(bool paused) {
  paused_ = paused;
  if (winner_ != nullptr) winner_->pause_reading(paused);
}

void RacingStream::finish() {
  if (winner_ != nullptr) return winner_->finish();
  if (!has_given_up_) give_up();
}

}  // namespace coracle::nodeapi
