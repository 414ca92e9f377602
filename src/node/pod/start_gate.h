// SPDX-License-Identifier: GPL-2.0-or-later
// When the agent may start a Pod. After a restart the client's state may be older than what this
// node has already acted on, so nothing starts until a quorum confirms that state. If none does in
// time, only the Pods that the node was running start. Static Pods never wait.
#pragma once

#include <memory>

#include "node/api/record.h"
#include "node/host/node_context.h"
#include "node/pod/pod_table.h"
#include "node/pod/running_pods.h"
#include "port/clock.h"

namespace coracle::node {

enum class StartPermit : uint8_t {
  kWait,
  kOffline,  // start, and wait for no answer from the API
  kGranted,
};

class StartGate final : port::Alarm {
 public:
  StartGate(const NodeContext& node, PodTable& pods, RunningPods& running)
      : node_(node),
        pods_(pods),
        running_(running),
        offline_timer_(clock_.timer(*this)) {}

  void wait_for_quorum();
  void extend_wait_for_quorum();
  void end_wait_for_quorum() { offline_timer_->disarm(); }
  void close() { is_closed_ = true; }  // for a shutdown

  bool may_admit(const api::Object& pod) const;
  StartPermit permit(const PodRecord& record) const;

 private:
  void on_alarm(port::Timer& timer) override;

  const NodeContext& node_;
  port::Clock& clock_ = node_.ports.clock;
  PodTable& pods_;
  RunningPods& running_;
  std::unique_ptr<port::Timer> offline_timer_;
  bool is_offline_ = false;  // No quorum has confirmed the state in time.
  bool is_closed_ = false;
  Mono waiting_since_;
  Mono offline_at_;
};

}  // namespace coracle::node
