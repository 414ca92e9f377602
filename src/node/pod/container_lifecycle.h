// SPDX-License-Identifier: GPL-2.0-or-later
// The steps between a container's process and its state: postStart before it counts as running, and
// preStop, the stop signal and the kill at its end.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "node/pod/pod_context.h"
#include "node/pod/pod_probes.h"
#include "node/pod/pod_sandbox.h"
#include "node/probe/hook.h"

namespace coracle::node {

class ContainerLifecycle final : budget::Waiter {
 public:
  ContainerLifecycle(PodContext& context, PodSandbox& sandbox, PodProbes& probes)
      : context_(context),
        sandbox_(sandbox),
        probes_(probes) {}

  void on_started(size_t index, json::Node pod);
  bool has_turn_to_stop(size_t index, json::Node pod);  // false: a step follows when it has
  void stop(size_t index, json::Node pod);
  void signal(size_t index);  // after preStop
  void kill(size_t index);
  void on_exited(size_t index);
  void cancel_all() {
    hooks_.clear();
    stop_turn_.close();
  }
  void begin_step(json::Node pod);
  void end_step();

 private:
  void mark_running(size_t index, json::Node pod);
  void on_granted(budget::Reservation&) override { context_.schedule(); }
  void on_refused(budget::Reservation&, const Error&) override {}  // It waits without a limit.
  void send_stop_signal(size_t index);
  void start_hook(size_t index, HookType type, json::Node container, Duration limit);
  void on_hook(size_t container, HookType type, bool ok, std::string_view why);

  PodContext& context_;
  PodRecord& record_ = context_.record;
  PodSandbox& sandbox_;
  PodProbes& probes_;
  std::vector<std::unique_ptr<Hook>> hooks_;
  std::vector<std::unique_ptr<Hook>> cancelled_;  // until the next step: one may be calling
  budget::Reservation stop_turn_;                 // for the commands of its preStop hooks
  std::optional<Mono> stop_turn_since_;
};

}  // namespace coracle::node
