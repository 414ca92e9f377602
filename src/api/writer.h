// SPDX-License-Identifier: GPL-2.0-or-later
// Writes to the API for a component that keeps objects as it wants them. The component's
// `reconcile` function compares the state with its wish, and submits what is missing. The Writer
// calls it again once all those calls are answered: at once after a success, and after a back-off
// if one has failed. A write that has to be repeated right after its success, as when a webhook
// undoes it, backs off too.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "api/client.h"
#include "base/backoff.h"
#include "base/log_problems.h"
#include "port/clock.h"

namespace coracle::api {

class Writer final : port::Alarm {
 public:
  struct Options {
    Backoff backoff;
    // A constant that is logged when writes keep failing. Empty: nothing is logged.
    std::string_view failure_message = {};
  };

  Writer(Client& client, port::Clock& clock, const Options& options, Callback<> reconcile);
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  // Has `reconcile` called, but not during a write or a pause. The earliest request counts.
  void schedule(Duration after = {});
  void schedule_now();  // ends a pause
  void pause(Duration time);
  // For the component's other work: calls `reconcile` at once after a success, or after a back-off.
  void continue_after(const Result<>& outcome);
  void back_off();
  void back_off(Duration max) { pause(backoff_.next(max)); }

  // `done` gets the answer before `reconcile` is called. Neither may destroy the Writer.
  void submit(Call call, AnswerCallback done = {});
  void cancel();

  bool is_writing() const { return calls_.is_pending(); }
  bool is_paused() const { return clock_.now() < paused_until_; }
  bool is_busy() const { return is_writing() || is_paused(); }
  std::optional<Code> failure() const { return failure_; }  // of the last answer
  Duration backoff_delay() const { return backoff_.delay(); }

 private:
  void note_answer(const Result<ObjectRef>& answer);
  void continue_after_answers();
  void on_alarm(port::Timer&) override;
  void reconcile();

  Client& client_;
  port::Clock& clock_;
  Backoff backoff_;
  const std::string_view failure_message_;
  Callback<> reconcile_;
  const std::unique_ptr<port::Timer> timer_;
  Mono due_;  // while the timer is armed
  Mono paused_until_;
  std::optional<Code> failure_;
  size_t written_ = 0;  // the sum of the hashes of the targets that the last pass has written
  bool is_reconciling_ = false;
  bool needs_back_off_ = false;
  RetryErrorLog error_log_;
  Handle calls_;
};

}  // namespace coracle::api
