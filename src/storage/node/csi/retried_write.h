// SPDX-License-Identifier: GPL-2.0-or-later
// One write to the API at a time, with a back-off after a failure.
#pragma once

#include <memory>
#include <optional>

#include "api/client.h"
#include "base/backoff.h"
#include "base/log_problems.h"
#include "node/host/node_context.h"
#include "port/clock.h"

namespace coracle::node {

class RetriedWrite final : port::Alarm {
 public:
  // `owner` runs when the next write may be submitted.
  RetriedWrite(const NodeContext& node, port::TurnEnd& owner);
  RetriedWrite(const RetriedWrite&) = delete;
  RetriedWrite& operator=(const RetriedWrite&) = delete;

  bool is_busy() const { return is_pending_ || timer_->armed(); }
  void submit(api::Call call);
  std::optional<Code> failure() const { return failure_; }  // of the last write

 private:
  void on_answer(Result<api::ObjectRef> answer);
  void on_alarm(port::Timer&) override;

  const NodeContext& node_;
  port::TurnEnd& owner_;
  std::unique_ptr<port::Timer> timer_;
  Backoff backoff_{milliseconds(100), seconds(10)};
  bool is_pending_ = false;
  std::optional<Code> failure_;
  RetryErrorLog error_log_;
  Handle calls_;
};

}  // namespace coracle::node
