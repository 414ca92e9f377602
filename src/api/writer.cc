// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/writer.h"

#include <algorithm>
#include <functional>
#include <string>

#include "api/kind.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

size_t target_of(const Call& call) {
  const char operation[] = {static_cast<char>(call.verb), static_cast<char>(call.subresource)};
  return std::hash<std::string>()(
      join({{operation, 2}, call.key.kind->name, "/", call.key.ns, "/", call.key.name}));
}

}  // namespace

Writer::Writer(Client& client, port::Clock& clock, const Options& options, Callback<> reconcile)
    : client_(client),
      clock_(clock),
      backoff_(options.backoff),
      failure_message_(options.failure_message),
      reconcile_(std::move(reconcile)),
      timer_(clock.timer(*this)) {}

void Writer::schedule(Duration after) {
  const Mono at = std::max(clock_.now() + after, paused_until_);
  if (timer_->armed() && due_ <= at) return;
  due_ = at;
  timer_->arm(at);
}

void Writer::schedule_now() {
  paused_until_ = {};
  schedule();
}

void Writer::pause(Duration time) {
  paused_until_ = std::max(paused_until_, clock_.now() + time);
  timer_->disarm();
  schedule();
}

void Writer::continue_after(const Result<>& outcome) {
  if (!outcome) return back_off();
  backoff_.reset();
  schedule_now();
}

void Writer::back_off() {
  pause(backoff_.next());
}

void Writer::submit(Call call, AnswerCallback done) {
  if (is_reconciling_) written_ += target_of(call);
  paused_until_ = {};
  calls_ += client_.submit(std::move(call),
                           [this, done = std::move(done)](Result<ObjectRef> answer) mutable {
                             note_answer(answer);
                             done.complete(std::move(answer));
                             if (!is_writing()) continue_after_answers();
                           });
}

void Writer::cancel() {
  calls_.cancel();
  timer_->disarm();
  needs_back_off_ = false;
}

// A first failure may be expected, as of a patch of what does not exist yet. So is a lost race.
void Writer::note_answer(const Result<ObjectRef>& answer) {
  if (answer) return failure_.reset();
  const Code code = answer.error().code;
  if (failure_ && !failure_message_.empty() && code != Code::kConflict &&
      code != Code::kAlreadyExists)
    error_log_.log(clock_.now(), failure_message_, answer.error());
  failure_ = code;
  needs_back_off_ = true;
  written_ = 0;
}

void Writer::continue_after_answers() {
  if (std::exchange(needs_back_off_, false)) return back_off();
  backoff_.reset();
  if (is_paused()) return schedule();
  timer_->disarm();
  reconcile();
}

void Writer::on_alarm(port::Timer&) {
  paused_until_ = {};
  if (!is_writing()) reconcile();
}

void Writer::reconcile() {
  const size_t written_before = std::exchange(written_, 0);
  is_reconciling_ = true;
  reconcile_();
  is_reconciling_ = false;
  if (is_writing() && written_ != 0 && written_ == written_before) needs_back_off_ = true;
}

}  // namespace coracle::api
