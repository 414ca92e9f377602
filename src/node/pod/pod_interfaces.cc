// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_interfaces.h"

#include "api/network/attachments.h"
#include "base/bytes.h"
#include "network/node/cni/attachments.h"
#include "network/node/cni/cni_config.h"

namespace coracle::node {

Result<std::string> PodInterfaces::make_record(json::Node pod) const {
  if (attachments_ == nullptr || !api::asks_for_networks(pod) ||
      pod["spec"]["hostNetwork"].boolean())
    return std::string();
  return make_attachment_record(pod, context_.node.client.state(),
                                attachments_->node().lease_directory());
}

json::Node PodInterfaces::attached_record(json::Tree& tree) const {
  const Result<std::string>* text = attachments_->outcome(record_.uid);
  return text != nullptr && *text && tree.parse(**text) ? tree.root() : json::Node();
}

Result<> PodInterfaces::check(json::Node pod) const {
  Result<std::string> record = make_record(pod);
  if (record) return {};
  if (record.error().code == Code::kNotFound && context_.node.options.has_foreign_server)
    record.error().message += ", or no RBAC rule lets the node get it";
  return std::move(record).error();
}

Result<> PodInterfaces::attach(json::Node pod, const std::string& network_namespace) {
  if (pod["spec"]["hostNetwork"].boolean() && api::asks_for_networks(pod))
    context_.warn("NetworksIgnored", std::string(api::kNetworksIgnoredOnHost));
  std::string record = TRY(make_record(pod));
  detach();  // An earlier daemon may have begun with other networks.
  is_attaching_ = !record.empty();
  if (is_attaching_) attachments_->attach(record_.uid, std::move(record), network_namespace);
  return {};
}

void PodInterfaces::adopt(const std::string& network_namespace) {
  if (attachments_ != nullptr && !network_namespace.empty())
    attachments_->adopt(record_.uid, network_namespace);
}

std::optional<Result<>> PodInterfaces::take_outcome() {
  ASSERT(is_attaching_);
  const Result<std::string>* outcome = attachments_->outcome(record_.uid);
  if (outcome == nullptr) return std::nullopt;
  is_attaching_ = false;
  if (!*outcome) return fail(outcome->error().code, shorten_message(outcome->error().message));
  json::Tree tree;
  std::string added;
  for (const json::Node network : attached_record(tree)["networks"]) {
    added += join({added.empty() ? "Add " : ", ", network["selection"]["interface"].string(),
                   " from ", network_name(network)});
  }
  context_.event("AddedInterface", added);
  return Result<>();
}

void PodInterfaces::detach() {
  is_attaching_ = false;
  if (attachments_ != nullptr) attachments_->detach(record_.uid);
}

bool PodInterfaces::is_detaching() const {
  return attachments_ != nullptr && attachments_->is_detaching(record_.uid);
}

bool PodInterfaces::is_released() const {
  return attachments_ == nullptr ||
         (!is_attaching_ && !is_detaching() && attachments_->outcome(record_.uid) == nullptr);
}

void PodInterfaces::on_definition_changed(const api::Object& definition) {
  if (record_.phase != Phase::kNew) return;
  const auto tree = context_.tree();
  for (const api::Key& key : api::attachments_of(tree->root)) {
    if (key.ns != definition.ns() || key.name != definition.name()) continue;
    record_.retry_at = context_.now();
    context_.schedule();
  }
}

std::optional<std::string> PodInterfaces::changed_status(json::Node pod) const {
  if (attachments_ == nullptr || record_.phase != Phase::kRunning || record_.ips().empty())
    return std::nullopt;
  const std::string_view stored =
      pod["metadata"]["annotations"][api::kNetworkStatusAnnotation].string();
  if (attachments_->outcome(record_.uid) == nullptr)
    return is_own_network_status(stored) ? std::optional(std::string()) : std::nullopt;
  json::Tree tree;
  std::string status = network_status(attached_record(tree), record_.ips());
  return status == stored ? std::nullopt : std::optional(std::move(status));
}

}  // namespace coracle::node
