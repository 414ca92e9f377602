// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/answers.h"

namespace coracle::client {

void Answers::add(api::Caller& caller, uint64_t token, Result<api::ObjectRef> result) {
  waiting_.push_back({&caller, token, std::move(result)});
  clock_.at_turn_end(*this);
}

void Answers::forget(const api::Caller& caller) {
  for (std::vector<Answer>* list : {&waiting_, &telling_}) {
    for (Answer& each : *list) {
      if (each.caller == &caller) each.caller = nullptr;
    }
  }
}

// A caller may forget itself or submit more while it is told. What its submissions answer at once
// waits for the next turn.
void Answers::on_turn_end() {
  telling_.swap(waiting_);
  for (Answer& each : telling_) {
    if (each.caller != nullptr) each.caller->on_answer(each.token, std::move(each.result));
  }
  std::vector<Answer>().swap(telling_);  // assigning {} would keep the capacity
}

}  // namespace coracle::client
