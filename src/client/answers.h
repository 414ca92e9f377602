// SPDX-License-Identifier: GPL-2.0-or-later
// Answers to calls on their way to who asked: told at the end of a turn, never from inside a call.
#pragma once

#include <vector>

#include "api/client.h"
#include "port/clock.h"

namespace coracle::client {

class Answers final : port::TurnEnd {
 public:
  explicit Answers(port::Clock& clock) : clock_(clock) {}
  Answers(const Answers&) = delete;
  Answers& operator=(const Answers&) = delete;

  void add(api::AnswerCallback done, Result<api::ObjectRef> result);

 private:
  struct Answer {
    api::AnswerCallback done;
    Result<api::ObjectRef> result;
  };
  void on_turn_end() override;

  port::Clock& clock_;
  std::vector<Answer> waiting_;
};

}  // namespace coracle::client
