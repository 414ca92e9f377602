// SPDX-License-Identifier: GPL-2.0-or-later
// Writes a Pod's status to the API, and deletes the object when the Pod has ended.
#pragma once

#include <string>

#include "api/writer.h"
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
  bool is_writing() const { return writer_.is_writing(); }

 private:
  void on_status_answer(const Result<api::ObjectRef>& answer);
  void note_answer(const Result<api::ObjectRef>& answer);

  PodContext& context_;
  const PodInterfaces& interfaces_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  bool sends_networks_ = false;  // The last patch has the annotation network-status.
  Mono networks_not_before_;     // after the API has refused that
  bool delete_done_ = false;     // Finalizers may keep the object all the same.
  Mono status_paused_until_;
  std::optional<Code> logged_failure_;  // since the last call that succeeded
  std::string sent_patch_;              // the last one
  std::string done_patch_;  // the last one that was accepted, and the version that it made
  uint64_t done_version_ = 0;
  api::Writer writer_{node_.client,
                      node_.ports.clock,
                      {{milliseconds(100), seconds(30)}},
                      {&context_, &PodContext::schedule}};
};

}  // namespace coracle::node
