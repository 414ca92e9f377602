// SPDX-License-Identifier: GPL-2.0-or-later
// One Pod's volumes that drivers mount on the node: asks for them, releases them, and reports in
// Events what fails or takes long.
#pragma once

#include <string>
#include <string_view>

#include "node/pod/pod_context.h"
#include "storage/node/drivers/node_volumes.h"
#include "storage/node/volumes/tokens.h"

namespace coracle::node {

class PodMounts {
 public:
  PodMounts(PodContext& context, NodeVolumes& volumes, Tokens& tokens)
      : context_(context),
        volumes_(volumes),
        tokens_(tokens) {}

  // Before the sandbox. False: not yet, and the record says when to try again.
  bool set_up(json::Node pod);
  void on_changed();
  void refresh(json::Node pod);  // while the Pod runs
  void release();                // once nothing of the Pod uses them; it may be repeated
  bool is_released() const { return volumes_.check_released(record_.uid).has_value(); }
  bool is_releasing() const;  // not released yet, and nothing has failed

 private:
  Result<> set_up_all(json::Node pod);
  void report(std::string_view reason, const Result<>& outcome);

  PodContext& context_;
  NodeVolumes& volumes_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  Tokens& tokens_;
  bool has_changed_ = true;
  bool is_waiting_ = false;  // in set_up()
  std::string problem_;
  Mono report_at_;
};

}  // namespace coracle::node
