// SPDX-License-Identifier: GPL-2.0-or-later
// Whether what a server has applied since its start reaches as far as anything that was ever
// acknowledged: asks a quorum, again every second while there is none. Before that the node agent
// ends no pod that it does not know, and starts none while a leader is in reach.
#pragma once

#include <memory>

#include "base/log.h"
#include "node/agent.h"
#include "port/clock.h"
#include "store/store.h"

namespace coracle::daemon {

class StateConfirmation final : port::Alarm {
 public:
  StateConfirmation(store::Store& store, port::Clock& clock)
      : store_(store),
        clock_(clock),
        timer_(clock.timer(*this)) {}
  StateConfirmation(const StateConfirmation&) = delete;
  StateConfirmation& operator=(const StateConfirmation&) = delete;

  // True: it is so already. Else `agent` hears of it.
  bool ask() {
    confirmation_ = store_.confirm({this, &StateConfirmation::on_confirmed});
    return confirmed_ = !confirmation_.is_pending();
  }
  void tell(node::Agent& agent) {
    agent_ = &agent;
    if (!confirmed_) timer_->arm(clock_.now() + seconds(1));
  }

 private:
  void on_confirmed(const Result<>& outcome) {
    if (!outcome) return;
    confirmed_ = true;
    timer_->disarm();
    if (agent_ != nullptr) agent_->confirm();
  }
  void on_alarm(port::Timer&) override {
    if (!confirmation_.is_pending() && ask()) return agent_->confirm();
    const store::Standing standing = store_.membership().standing();
    if (standing.leader != raft::kNobody && standing.leader != standing.self)
      agent_->extend_wait_for_quorum();
    timer_->arm(clock_.now() + seconds(1));
  }

  store::Store& store_;
  port::Clock& clock_;
  std::unique_ptr<port::Timer> timer_;
  node::Agent* agent_ = nullptr;

  bool confirmed_ = false;
  Handle confirmation_;
};

}  // namespace coracle::daemon
