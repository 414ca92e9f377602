// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/answers.h"

namespace coracle::client {

void Answers::add(api::AnswerCallback done, Result<api::ObjectRef> result) {
  waiting_.push_back({std::move(done), std::move(result)});
  clock_.at_turn_end(*this);
}

// A callback may cancel calls or submit more. What its submissions answer at once
// waits for the next turn.
void Answers::on_turn_end() {
  for (Answer& each : std::exchange(waiting_, {}))
    each.done.complete(std::move(each.result));
}

}  // namespace coracle::client
