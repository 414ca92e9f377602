// SPDX-License-Identifier: GPL-2.0-or-later
// Passes what happens to second interfaces on to their Pods.
#pragma once

#include "network/node/cni/attachments.h"
#include "node/host/node_context.h"
#include "node/pod/pod_table.h"

namespace coracle::node {

class AttachmentEvents final : public Attachments::Listener {
 public:
  AttachmentEvents(NodeContext& node, const PodTable& pods) : node_(node), pods_(pods) {}

  bool has_pod(const std::string& uid) const override;
  void on_attachment_changed(const std::string& uid) override;
  void on_detach_failed(const std::string& uid, const std::string& message) override;
  void on_attachment_lost(const std::string& uid, const std::string& reason) override;

 private:
  NodeContext& node_;
  const PodTable& pods_;
};

}  // namespace coracle::node
