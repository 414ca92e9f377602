// SPDX-License-Identifier: GPL-2.0-or-later
// Writes a Pod's status to the API, and deletes the object when the Pod has ended.
#pragma once

#include <string>

#include "api/client.h"
#include "node/pod/pod_context.h"
#include "node/pod/pod_interfaces.h"

namespace coracle::node {

class PodReporter final {
 public:
  PodReporter(PodContext& context, const PodInterfaces& interfaces)
      : context_(context),
        interfaces_(interfaces) {}
  PodReporter(const PodReporter&) = delete;
  PodReporter& operator=(const PodReporter&) = delete;

  void write_status(json::Node pod, Mono not_before);  // if it differs from the stored one
  void delete_object();
  bool is_writing() const { return status_pending_ || delete_pending_; }

 private:
  void on_answer(uint64_t token, Result<api::ObjectRef> answer);

  PodContext& context_;
  const PodInterfaces& interfaces_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  bool status_pending_ = false;
  bool sends_networks_ = false;  // The last patch has the annotation network-status.
  Mono networks_not_before_;     // after the API has refused that
  bool delete_pending_ = false;
  bool delete_done_ = false;  // Finalizers may keep the object all the same.
  Mono status_paused_until_;
  Mono call_not_before_;                // after a refused call
  std::optional<Code> logged_failure_;  // since the last call that succeeded
  Backoff call_backoff_{milliseconds(100), seconds(30)};
  std::string sent_patch_;  // the last one
  std::string done_patch_;  // the last one that was accepted, and the version that it made
  uint64_t done_version_ = 0;
  Handle calls_;
};

}  // namespace coracle::node
