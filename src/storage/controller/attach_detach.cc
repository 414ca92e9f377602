// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a VolumeAttachment for each node whose Pods need a CSI volume, and lists the attached ones
// on the Node (upstream pkg/controller/volume/attachdetach). A node mounts a volume only while its
// Node shows it as both in use and attached. So a volume leaves that list before it is detached.
#include <algorithm>

#include "api/pod/node_pods.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/node_state.h"
#include "controllers/pods.h"
#include "storage/api/csi.h"
#include "storage/controller/rows.h"
#include "storage/controller/volume_users.h"

namespace coracle::controllers {
namespace {

constexpr Duration kUnmountWait = minutes(6);  // for a node that is not ready

// For an attachment whose PersistentVolume is gone: the volume's name in the Node's lists.
std::string listed_name(json::Node node, const api::Object& attachment) {
  for (const std::string_view list : {"volumesAttached", "volumesInUse"}) {
    for (const json::Node item : node["status"][list]) {
      const auto id = api::CsiVolumeId::parse(item["name"].string(item.string()));
      if (id && id->attachment_name(node["metadata"]["name"].string()) == attachment.name())
        return id->unique_name();
    }
  }
  return {};
}

class Attachments {
 public:
  Attachments(const Now& now, const std::string& volume, api::Plan& plan)
      : now_(now),
        name_(volume),
        volume_(now.state.get(api::kPersistentVolume, {}, volume)),
        plan_(plan) {}

  void plan() {
    if (volume_) id_ = api::CsiVolumeId::of(*volume_);
    if (volume_ ? id_.driver.empty() : !now_.state.lacks(api::kPersistentVolume, {}, name_)) return;
    if (api::needs_attachment(now_.state, id_.driver)) users_ = volume_users(now_.state, *volume_);
    std::map<std::string, std::string> attachments;  // by node
    const api::Related of_volume = api::related(api::Relation::kAttachmentOfVolume, {name_});
    const api::Key prefix{&api::kVolumeAttachment, {}, "csi-"};  // of all that controllers make
    api::for_each_related_key(now_.state, of_volume, &prefix, [&](const api::Key& key) {
      if (!key.name.starts_with(prefix.name)) return false;
      const api::ObjectRef attachment = now_.state.get(api::kVolumeAttachment, {}, key.name);
      const std::string_view spec = attachment ? api::skim_value(attachment->text(), {"spec"}) : "";
      if (api::skim(spec, {"source", "persistentVolumeName"}) != name_) return true;
      const std::string_view node = api::skim(spec, {"nodeName"});
      const std::string own = id_.attachment_name(node);
      if (volume_ ? key.name == own : key.name.size() == own.size())
        attachments.emplace(node, key.name);
      return true;
    });
    is_attached_ = !attachments.empty();
    for (const VolumeUser& user : users_)
      attachments.emplace(user.node, id_.attachment_name(user.node));
    for (const auto& [node, attachment] : attachments)
      plan_node(node, now_.state.get(api::kVolumeAttachment, {}, attachment));
  }

 private:
  void plan_node(const std::string& name, const api::ObjectRef& attachment) {
    const bool is_live = attachment && !attachment->deleting();
    const api::ObjectRef object = now_.state.get(api::kNode, {}, name);
    if (!object) {
      if (is_live && now_.state.lacks(api::kNode, {}, name))
        plan_.calls.push_back(delete_call(*attachment));
      return;
    }
    const Parsed node = parse(object);
    const std::string unique_name =
        volume_ ? id_.unique_name() : listed_name(node.node, *attachment);
    const bool is_needed = std::ranges::count(users_, name, &VolumeUser::node) > 0;
    if (!is_needed && is_live && !may_detach(node, unique_name)) return;
    json::Tree tree;
    const json::Node status = is_live ? attachment->parse(tree)["status"] : json::Node();
    if (update_list(node, unique_name, is_needed && status["attached"].boolean()))
      return look_again(plan_, milliseconds(100));
    if (!is_needed && is_live) plan_.calls.push_back(delete_call(*attachment));
    if (is_needed && !attachment) attach(name);
    if (const json::Node error = status["attachError"]; error && !status["attached"].boolean())
      note(name, "AttachVolume.Attach failed", join({" : ", error["message"].string()}));
  }

  bool may_detach(const Parsed& node, const std::string& unique_name) {
    if (!api::find_volume_in_use(node.node, unique_name)) return true;
    if (has_out_of_service_taint(node.node)) return true;
    if (is_ready(node.node)) return false;
    const json::Node since = find_condition(node.node["status"], "Ready")["lastTransitionTime"];
    const Duration left = kUnmountWait - now_.ages.since(*node.ref, since);
    if (left.ns > 0) look_again(plan_, left);
    return left.ns <= 0;
  }

  // True if the Node had to be changed.
  bool update_list(const Parsed& node, const std::string& unique_name, bool is_attached) {
    const json::Node listed = api::find_attached_volume(node.node, unique_name);
    if (is_attached == static_cast<bool>(listed)) return false;
    const json::Node list = node.node.object("status").array("volumesAttached");
    if (is_attached) {
      const json::Node row = list.append_object();
      row.set("name", unique_name);
      row.set("devicePath", "");
      note(node.ref->name(), "AttachVolume.Attach succeeded");
    } else {
      list.remove_child(listed);
    }
    plan_.calls.push_back(update_call(node, api::Subresource::kStatus));
    return true;
  }

  void attach(const std::string& node) {
    const Parsed volume = parse(volume_);
    const json::Node modes = volume.node["spec"];
    if (std::exchange(is_attached_, true) && !api::has_access_mode(modes, "ReadWriteMany") &&
        !api::has_access_mode(modes, "ReadOnlyMany"))
      return note(
          node, "Multi-Attach error",
          " Volume is already exclusively attached to one node and can't be attached to another");
    json::Tree tree;
    const json::Node attachment = tree.make_object();
    attachment.set("apiVersion", "storage.k8s.io/v1");
    attachment.set("kind", "VolumeAttachment");
    attachment.object("metadata").set("name", id_.attachment_name(node));
    const json::Node spec = attachment.object("spec");
    spec.set("attacher", id_.driver);
    spec.set("nodeName", node);
    spec.object("source").set("persistentVolumeName", name_);
    plan_.calls.push_back(create_call(api::kVolumeAttachment, attachment));
  }

  void note(std::string_view node, std::string_view what, std::string_view failure = {}) {
    for (const VolumeUser& user : users_) {
      if (user.node == node)
        plan_.notes.push_back({user.pod, !failure.empty(),
                               failure.empty() ? "SuccessfulAttachVolume" : "FailedAttachVolume",
                               join({what, " for volume \"", name_, "\"", failure})});
    }
  }

  const Now& now_;
  const std::string& name_;
  const api::ObjectRef volume_;  // null: it was deleted before it was detached
  api::CsiVolumeId id_;
  api::Plan& plan_;
  std::vector<VolumeUser> users_;
  bool is_attached_ = false;  // to any node
};

// After an attachment was deleted by hand.
void prune_attached_list(const Now& now, const Parsed& node, api::Plan& plan) {
  const json::Node list = node.node["status"]["volumesAttached"];
  const size_t before = list.size();
  for (const json::Node item : list) {
    const auto id = api::CsiVolumeId::parse(item["name"].string());
    if (id && now.state.lacks(api::kVolumeAttachment, {}, id->attachment_name(node.ref->name())))
      list.remove_child(item);
  }
  if (list.size() < before) plan.calls.push_back(update_call(node, api::Subresource::kStatus));
}

Result<api::Plan> plan_attachments(const Now& now, const api::Key& key) {
  api::Plan plan;
  if (key.kind == &api::kPersistentVolume)
    Attachments(now, key.name, plan).plan();
  else if (const api::ObjectRef node = now.state.get(api::kNode, {}, key.name))
    prune_attached_list(now, parse(node), plan);
  return plan;
}

void wake_source(const api::Object& attachment, Keys& keys) {
  const std::string_view volume =
      api::skim(attachment.text(), {"spec", "source", "persistentVolumeName"});
  if (!volume.empty()) keys.insert({&api::kPersistentVolume, {}, std::string(volume)});
}

void wake_if_csi_volume(const News& change, const api::State& state, Keys& keys) {
  if (contains(change.after->after_metadata(), "\"csi\"")) wake_itself(change, state, keys);
}

void wake_volumes_of_csi_driver(const News& change, const api::State& state, Keys& keys) {
  wake_volumes_of_driver(state, change.after->name(), keys);
}

void wake_attached_volume(const News& change, const api::State&, Keys& keys) {
  wake_source(*change.after, keys);
  if (change.type == api::ChangeType::kDeleted)
    keys.insert(
        {&api::kNode, {}, std::string(api::skim(change.after->text(), {"spec", "nodeName"}))});
}

void wake_volumes_of_node(const News& change, const api::State& state, Keys& keys) {
  const std::string_view node = change.after->name();
  if (change.type == api::ChangeType::kModified &&
      !contains(change.before->text(), "\"volumesInUse\""))
    return;
  api::for_each_related(
      state, api::related(api::Relation::kAttachmentOnNode, {node}),
      [&keys](const api::ObjectRef& attachment) { wake_source(*attachment, keys); });
  // Pods may have been bound to it before it came.
  if (change.type != api::ChangeType::kAdded || change.is_found) return;
  api::for_each_related(state, api::relevant_pods_on(state, node), [&](const api::ObjectRef& pod) {
    wake_volumes_of_pod({{api::ChangeType::kAdded, pod->version(), {}, pod}, change.census}, state,
                        keys);
  });
}

constexpr Watch kAttachmentWatches[] = {{&api::kPersistentVolume, wake_if_csi_volume},
                                        {&api::kPersistentVolumeClaim, wake_volume_of_claim},
                                        {&api::kPod, wake_volumes_of_pod},
                                        {&api::kVolumeAttachment, wake_attached_volume},
                                        {&api::kCSIDriver, wake_volumes_of_csi_driver},
                                        {&api::kNode, wake_volumes_of_node}};

}  // namespace

const Controller kAttachDetachController{"attachdetach-controller", kAttachmentWatches,
                                         plan_attachments};

}  // namespace coracle::controllers
