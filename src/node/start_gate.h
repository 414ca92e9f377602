// SPDX-License-Identifier: GPL-2.0-or-later
// When the agent may start a Pod. After a restart the client's state may be older than what this
// node has already acted on, so nothing starts until a quorum confirms that state. If none does in
// time, only the Pods that the node was running start. Static Pods never wait.
#pragma once

#include <memory>

#include "node/api/record.h"
#include "node/pod/running_pods.h"
#include "node/pod_table.h"
#include "port/clock.h"

namespace coracle::node {

enum class StartPermit : uint8_t {
  kWait,
  kOffline,  // start, and wait for no answer from the API
  kGranted,
};

class StartGate final : port::Alarm {
 public:
  StartGate(port::Clock& clock, PodTable& pods, RunningPods& running, bool is_confirmed)
      : clock_(clock),
        pods_(pods),
        running_(running),
        offline_timer_(clock.timer(*this)),
        state_(is_confirmed ? State::kConfirmed : State::kWaiting) {}

  void wait_for_quorum();
  void extend_wait_for_quorum();
  void confirm();
  void close() { is_closed_ = true; }  // for a shutdown

  bool is_confirmed() const { return state_ == State::kConfirmed; }
  bool may_admit(const api::Object& pod) const;
  StartPermit permit(const PodRecord& record) const;

 private:
  enum class State : uint8_t { kWaiting, kOffline, kConfirmed };
  void on_alarm(port::Timer& timer) override;

  port::Clock& clock_;
  PodTable& pods_;
  RunningPods& running_;
  std::unique_ptr<port::Timer> offline_timer_;
  State state_;
  bool is_closed_ = false;
  Mono waiting_since_;
  Mono offline_at_;
};

}  // namespace coracle::node
