// SPDX-License-Identifier: GPL-2.0-or-later
// Writes what the runtime reports about a Pod's containers into the record: starts, exits and
// losses.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/pod/container_lifecycle.h"
#include "node/pod/pod_context.h"
#include "node/pod/pod_sandbox.h"
#include "node/pod/pod_storage.h"
#include "node/pod/run_tracker.h"

namespace coracle::node {

class ContainerTracker {
 public:
  ContainerTracker(PodContext& context,
                   PodSandbox& sandbox,
                   ContainerLifecycle& lifecycle,
                   PodStorage& storage,
                   RunTracker& runs)
      : context_(context),
        sandbox_(sandbox),
        lifecycle_(lifecycle),
        storage_(storage),
        runs_(runs) {}

  void on_status(const ContainerStatus& now);
  void begin_adoption();
  void on_adopted();  // The runtime must now confirm each live container.
  void on_sandbox_lost();
  void begin_step();
  void end_step();
  // Until when an exit should not be reported, because more is about to be known.
  std::optional<Mono> status_not_before() const;

 private:
  void on_running(size_t index, const ContainerStatus& now);
  void on_exited(size_t index, const ContainerStatus& now);
  void read_termination_message(const ContainerSpec& spec,
                                const ContainerState& state,
                                bool failed);
  void lose_container(size_t index);
  void confirm_adopted();

  PodContext& context_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  PodSandbox& sandbox_;
  ContainerLifecycle& lifecycle_;
  PodStorage& storage_;
  RunTracker& runs_;
  std::vector<std::string> unconfirmed_;  // IDs that are alive only according to the record
  std::optional<Mono> confirm_by_;
  size_t unread_messages_ = 0;                       // termination messages
  Mono messages_due_;                                // The status waits no longer for them.
  std::optional<std::pair<size_t, Mono>> replaced_;  // the last exit for a new image
};

}  // namespace coracle::node
