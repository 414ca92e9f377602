// SPDX-License-Identifier: GPL-2.0-or-later
// Changes the cpu and memory of running containers in their control groups (pods/resize; upstream
// pkg/kubelet/allocation).
#pragma once

#include "node/pod/pod_context.h"

namespace coracle::node {

class PodResizer {
 public:
  explicit PodResizer(PodContext& context) : context_(context) {}

  void resize(json::Node pod);
  void check_again() { resized_generation_ = 0; }
  json::Node with_resources_in_force(json::Node pod, json::Tree& tree);

 private:
  bool is_resized(json::Node pod);
  void resize_container(ContainerState& state, const ContainerSpec& container, json::Node pod);

  PodContext& context_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  int64_t resized_generation_ = 0;  // of the spec whose resources are all in force
};

}  // namespace coracle::node
