// SPDX-License-Identifier: GPL-2.0-or-later
// The second interfaces of a Pod. They are added between its sandbox and its first container, and
// removed when the sandbox is gone.
#pragma once

#include <optional>
#include <string>

#include "node/pod/pod_context.h"

namespace coracle::node {

class PodInterfaces {
 public:
  explicit PodInterfaces(PodContext& context) : context_(context) {}

  Result<> check(json::Node pod) const;  // before a sandbox is made for it
  Result<> attach(json::Node pod, const std::string& network_namespace);
  void adopt(const std::string& network_namespace);
  bool is_attaching() const { return is_attaching_; }
  std::optional<Result<>> take_outcome();  // nothing while plugins run
  void detach();
  bool is_detaching() const;
  bool is_released() const;  // or DEL has failed, and is repeated without the Pod
  void on_definition_changed(const api::Object& definition);

  // What the annotation network-status must become. Empty: it is removed. Nothing: it stays.
  std::optional<std::string> changed_status(json::Node pod) const;

 private:
  Result<std::string> make_record(json::Node pod) const;
  json::Node attached_record(json::Tree& tree) const;

  PodContext& context_;
  PodRecord& record_ = context_.record;
  Attachments* const attachments_ = context_.node.options.attachments;
  bool is_attaching_ = false;
};

}  // namespace coracle::node
