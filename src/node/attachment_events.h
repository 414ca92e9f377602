// SPDX-License-Identifier: GPL-2.0-or-later
// Passes what happens to second interfaces on to their Pods.
#pragma once

#include "network/node/cni/attachments.h"

namespace coracle::node {

struct Surroundings;

class AttachmentEvents final : public Attachments::Listener {
 public:
  explicit AttachmentEvents(Surroundings& node) : node_(node) {}

  bool has_pod(const std::string& uid) const override;
  void on_attachment_changed(const std::string& uid) override;
  void on_detach_failed(const std::string& uid, const std::string& message) override;
  void on_attachment_lost(const std::string& uid, const std::string& reason) override;

 private:
  Surroundings& node_;
};

}  // namespace coracle::node
