// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the requests of a node agent for its Pods, without running anything: a token, Events, the
// status while a Pod starts and once it runs, and its deletion.
#pragma once

#include <memory>
#include <string>

#include "api/client.h"
#include "api/event_recorder.h"

namespace coracle::bench {

class SimulatedPods final : port::Alarm {
 public:
  SimulatedPods(api::Client& client, port::Clock& clock, port::Random& random, std::string node);

 private:
  void on_change(const api::Change& change);
  void on_answer(const Result<api::ObjectRef>& answer);
  void on_alarm(port::Timer&) override;
  void sync(const api::Object& object, json::Node node);
  std::string status_patch(json::Node pod, json::Node node, bool is_running);
  void submit(api::Call call);

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_;
  api::EventRecorder events_;
  std::unique_ptr<port::Timer> timer_;
  size_t pending_ = 0;
  size_t started_ = 0;
  Handle calls_;
  Handle subscription_;
};

}  // namespace coracle::bench
