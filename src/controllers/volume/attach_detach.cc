// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a VolumeAttachment for each node whose Pods need a CSI volume, and lists the attached ones
// on the Node (upstream pkg/controller/volume/attachdetach). A node mounts a volume only while its
// Node shows it as both in use and attached. So a volume leaves that list before it is detached.
#include <algorithm>

#include "api/skim.h"
#include "api/storage/csi.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/node_state.h"
#include "controllers/pods.h"
#include "controllers/rows.h"
#include "controllers/volume/volume_users.h"

namespace coracle::controllers {
namespace {

constexpr Duration kUnmountWait = minutes(6);  // for a node that is not ready

class Attachments {
 public:
  Attachments(const Now& now, const api::ObjectRef& volume, api::Plan& plan)
      : now_(now),
        volume_(parse(volume)),
        id_(api::CsiVolumeId::of(*volume)),
        plan_(plan) {}

  void plan() {
    if (id_.driver.empty()) return;
    if (api::needs_attachment(now_.state, id_.driver))
      users_ = volume_users(now_.state, *volume_.ref);
    std::set<std::string> nodes;
    api::for_each(now_.state, api::kVolumeAttachment, {}, [&](const api::ObjectRef& attachment) {
      const std::string_view spec = api::skim_value(attachment->text(), {"spec"});
      const std::string_view node = api::skim(spec, {"nodeName"});
      if (api::skim(spec, {"source", "persistentVolumeName"}) == volume_.ref->name() &&
          attachment->name() == id_.attachment_name(node))
        nodes.emplace(node);
    });
    is_attached_ = !nodes.empty();
    for (const VolumeUser& user : users_)
      nodes.insert(user.node);
    for (const std::string& node : nodes)
      plan_node(node);
  }

 private:
  void plan_node(const std::string& name) {
    const api::ObjectRef attachment =
        now_.state.get(api::kVolumeAttachment, {}, id_.attachment_name(name));
    const bool is_live = attachment && !attachment->deleting();
    const api::ObjectRef object = now_.state.get(api::kNode, {}, name);
    if (!object) {
      if (is_live && now_.state.lacks(api::kNode, {}, name))
        plan_.calls.push_back(delete_call(*attachment));
      return;
    }
    const Parsed node = parse(object);
    const bool is_needed = std::ranges::count(users_, name, &VolumeUser::node) > 0;
    if (!is_needed && is_live && !may_detach(node)) return;
    json::Tree tree;
    const json::Node status = is_live ? attachment->parse(tree)["status"] : json::Node();
    if (update_list(node, is_needed && status["attached"].boolean())) return;
    if (!is_needed && is_live) plan_.calls.push_back(delete_call(*attachment));
    if (is_needed && !attachment) attach(name);
    if (const json::Node error = status["attachError"]; error && !status["attached"].boolean())
      note(name, "AttachVolume.Attach failed", join({" : ", error["message"].string()}));
  }

  bool may_detach(const Parsed& node) {
    if (!api::find_volume_in_use(node.node, id_.unique_name())) return true;
    if (has_out_of_service_taint(node.node)) return true;
    if (is_ready(node.node)) return false;
    const json::Node since = find_condition(node.node["status"], "Ready")["lastTransitionTime"];
    const Duration left = kUnmountWait - now_.ages.since(*node.ref, since);
    if (left.ns > 0) look_again(plan_, left);
    return left.ns <= 0;
  }

  // True if the Node had to be changed.
  bool update_list(const Parsed& node, bool is_attached) {
    const json::Node listed = api::find_attached_volume(node.node, id_.unique_name());
    if (is_attached == static_cast<bool>(listed)) return false;
    const json::Node list = node.node.object("status").array("volumesAttached");
    if (is_attached) {
      const json::Node row = list.append_object();
      row.set("name", id_.unique_name());
      row.set("devicePath", "");
      note(node.ref->name(), "AttachVolume.Attach succeeded");
    } else {
      list.remove_child(listed);
    }
    plan_.calls.push_back(update_call(node, api::Subresource::kStatus));
    return true;
  }

  void attach(const std::string& node) {
    const json::Node modes = volume_.node["spec"];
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
    spec.object("source").set("persistentVolumeName", volume_.ref->name());
    plan_.calls.push_back(create_call(api::kVolumeAttachment, attachment));
  }

  void note(std::string_view node, std::string_view what, std::string_view failure = {}) {
    for (const VolumeUser& user : users_) {
      if (user.node == node)
        plan_.notes.push_back({user.pod, !failure.empty(),
                               failure.empty() ? "SuccessfulAttachVolume" : "FailedAttachVolume",
                               join({what, " for volume \"", volume_.ref->name(), "\"", failure})});
    }
  }

  const Now& now_;
  const Parsed volume_;
  const api::CsiVolumeId id_;
  api::Plan& plan_;
  std::vector<VolumeUser> users_;
  bool is_attached_ = false;  // to any node
};

Result<api::Plan> plan_attachments(const Now& now, const api::Key& key) {
  api::Plan plan;
  if (const api::ObjectRef volume = now.state.get(api::kPersistentVolume, {}, key.name))
    Attachments(now, volume, plan).plan();
  return plan;
}

void wake_source(const api::Object& attachment, Keys& keys) {
  const std::string_view volume =
      api::skim(attachment.text(), {"spec", "source", "persistentVolumeName"});
  if (!volume.empty()) keys.insert({&api::kPersistentVolume, {}, std::string(volume)});
}

void wake_csi_volumes(const News&, const api::State& state, Keys& keys) {
  all_csi_volumes(state, keys);
}

void wake_attached_volume(const News& change, const api::State&, Keys& keys) {
  wake_source(*change.after, keys);
}

void wake_volumes_of_node(const News& change, const api::State& state, Keys& keys) {
  if (change.type != api::ChangeType::kModified) return wake_csi_volumes(change, state, keys);
  // Also after an attachment was deleted by hand, and has left the list.
  if (api::skim_value(change.after->text(), {"status", "volumesAttached"}).size() <
      api::skim_value(change.before->text(), {"status", "volumesAttached"}).size())
    return wake_csi_volumes(change, state, keys);
  if (!contains(change.before->text(), "\"volumesInUse\"")) return;
  api::for_each(state, api::kVolumeAttachment, {}, [&](const api::ObjectRef& attachment) {
    if (api::skim(attachment->text(), {"spec", "nodeName"}) == change.after->name())
      wake_source(*attachment, keys);
  });
}

constexpr Watch kAttachmentWatches[] = {
    {&api::kPersistentVolume, wake_itself}, {&api::kPersistentVolumeClaim, wake_volume_of_claim},
    {&api::kPod, wake_volumes_of_pod},      {&api::kVolumeAttachment, wake_attached_volume},
    {&api::kCSIDriver, wake_csi_volumes},   {&api::kNode, wake_volumes_of_node}};

}  // namespace

const Controller kAttachDetachController{"attachdetach-controller", kAttachmentWatches,
                                         plan_attachments, all_csi_volumes};

}  // namespace coracle::controllers
