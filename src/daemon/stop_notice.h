// SPDX-License-Identifier: GPL-2.0-or-later
// Before it exits, a daemon tells the cluster that its Pods go on without it. Otherwise its silence
// would count as a failure, and Pods with fast failover would start a second time elsewhere.
#pragma once

#include <memory>
#include <string>

#include "api/client.h"
#include "base/callback.h"
#include "node/agent.h"
#include "port/clock.h"

namespace coracle::daemon {

class StopNotice final : port::Alarm {
 public:
  // Null if there is nothing to announce. `agent` may be null.
  // `done` is called once it is announced, or after three seconds without an answer.
  static std::unique_ptr<StopNotice> send(node::Agent* agent,
                                          api::Client& client,
                                          port::Clock& clock,
                                          std::string node_name,
                                          Callback<> done);
  StopNotice(api::Client& client, port::Clock& clock, std::string node_name, Callback<> done);
  StopNotice(const StopNotice&) = delete;
  StopNotice& operator=(const StopNotice&) = delete;

 private:
  void on_change(const api::Change& change);
  void on_alarm(port::Timer&) override { done_(); }

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_name_;
  Callback<> done_;
  const std::unique_ptr<port::Timer> timer_ = clock_.timer(*this);
  Handle subscription_;
};

}  // namespace coracle::daemon
