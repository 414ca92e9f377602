// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/csi_node_reporter.h"

#include "json/tree.h"

namespace coracle::node {
namespace {

// Without it, an ordinary control plane leaves attaching to the kubelet.
constexpr std::string_view kControllerAttaches =
    "volumes.kubernetes.io/controller-managed-attach-detach";

api::Call patch_named_after(const api::Object& node, const api::Kind& kind, std::string body) {
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&kind, {}, std::string(node.name())};
  call.body = std::move(body);
  return call;
}

std::string csi_node_text(const api::Object& node,
                          const std::vector<const CsiPluginInfo*>& drivers) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("apiVersion", "storage.k8s.io/v1");
  root.set("kind", "CSINode");
  root.object("metadata").set("name", node.name());
  const json::Node owner = root["metadata"].array("ownerReferences").append_object();
  owner.set("apiVersion", "v1");
  owner.set("kind", "Node");
  owner.set("name", node.name());
  owner.set("uid", node.uid());
  const json::Node rows = root.object("spec").array("drivers");
  for (const CsiPluginInfo* driver : drivers) {
    const json::Node row = rows.append_object();
    row.set("name", driver->name);
    row.set("nodeID", driver->node_id);
    for (const auto& [key, value] : driver->topology)
      row.array("topologyKeys").append(key);
    if (driver->volumes_max > 0) row.object("allocatable").set("count", driver->volumes_max);
  }
  return json::write(root);
}

}  // namespace

// The entry of a driver is immutable, so one that has changed is removed first.
bool CsiNodeReporter::write_csi_node(const api::Object& own,
                                     const std::vector<const CsiPluginInfo*>& drivers) {
  const std::optional<Code> failure =
      std::exchange(has_just_sent_csi_node_, false) ? drivers_write_.failure() : std::nullopt;
  std::string text = csi_node_text(own, drivers);
  if (!failure && text == csi_node_) return false;
  if (failure == Code::kInvalid && cleared_for_ != text)
    cleared_for_ = std::exchange(text, csi_node_text(own, {}));
  csi_node_ = text;
  api::Call call = patch_named_after(own, api::kCSINode, std::move(text));
  if (failure == Code::kNotFound) call.verb = api::CallVerb::kCreate;
  drivers_write_.submit(std::move(call));
  return has_just_sent_csi_node_ = true;
}

void CsiNodeReporter::report_drivers(const api::Object& own,
                                     const std::vector<const CsiPluginInfo*>& drivers) {
  if (drivers_write_.is_busy() || write_csi_node(own, drivers)) return;
  json::Tree own_tree;
  const json::Node stored = own.parse(own_tree)["metadata"];
  json::Tree tree;
  const json::Node metadata = tree.make_object().object("metadata");
  const json::Node ids = tree.detached_object();
  for (const CsiPluginInfo* driver : drivers) {
    ids.set(driver->name, driver->node_id);
    for (const auto& [key, value] : driver->topology) {
      if (!stored["labels"][key]) metadata.object("labels").set(key, value);
    }
  }
  if (const std::string text = json::write(ids);
      stored["annotations"][kCsiNodeIds].string("{}") != text) {
    metadata.object("annotations").set(kControllerAttaches, "true");
    metadata["annotations"].set(kCsiNodeIds, text);
    if (drivers.empty()) metadata["annotations"].set_null(kCsiNodeIds);
  }
  if (metadata.size() > 0)
    drivers_write_.submit(patch_named_after(own, api::kNode, json::write(tree.root())));
}

void CsiNodeReporter::report_volumes(const api::Object& own,
                                     const std::vector<std::string>& in_use) {
  if (volumes_write_.is_busy()) return;
  json::Tree own_tree;
  const json::Node stored = own.parse(own_tree)["status"]["volumesInUse"];
  json::Tree tree;
  const json::Node wanted = tree.make_object().object("status").array("volumesInUse");
  for (const std::string& name : in_use)
    wanted.append(name);
  if (in_use.empty() ? stored.size() == 0 : json::equal(stored, wanted)) return;
  api::Call call = patch_named_after(own, api::kNode, json::write(tree.root()));
  call.subresource = api::Subresource::kStatus;
  call.expected_version = own.version();
  volumes_write_.submit(std::move(call));
}

}  // namespace coracle::node
