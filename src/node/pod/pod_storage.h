// SPDX-License-Identifier: GPL-2.0-or-later
// Removes a Pod's files when they are no longer needed: writable layers, bundles, logs and at last
// its directories. The Pod's jobs do the work, in order.
#pragma once

#include <string>

#include "node/pod/pod_context.h"

namespace coracle::node {

class PodStorage {
 public:
  explicit PodStorage(PodContext& context) : context_(context) {}

  // For a container that the runtime has named. `layer` may be empty.
  void link_container(const ContainerState& state, const std::string& layer);
  void remove_layer(const ContainerState& state);  // when the container has exited
  void remove_attempt(const ContainerState& state, const std::string& next_directory);
  void keep_logs_at_end(bool keep) { keeps_logs_ = keep; }
  void release();  // when the Pod has ended
  void remove_logs();
  void remove_all();

 private:
  void remove_bundle(const std::string& name);

  PodContext& context_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  bool keeps_logs_ = true;
};

}  // namespace coracle::node
