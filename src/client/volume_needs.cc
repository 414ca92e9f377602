// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/volume_needs.h"

#include "api/skim.h"
#include "storage/api/csi.h"
#include "storage/api/replication.h"

namespace coracle::client {
namespace {

api::Key referenced_key(const api::Kind& kind, std::string_view reference) {
  return {&kind, std::string(api::skim(reference, {"namespace"})),
          std::string(api::skim(reference, {"name"}))};
}

std::string_view attached_volumes(const api::ObjectRef& node) {
  return node ? api::skim_value(node->text(), {"status", "volumesAttached"}) : std::string_view();
}

// The cache has only the claims of this node's Pods.
bool concerns(const api::State& state, const api::ObjectRef& volume, std::string_view node) {
  if (!volume || api::skim_value(volume->text(), {"spec", "csi"}).empty()) return false;
  if (const auto record = api::replication_of(*volume); record && record->on(node) != nullptr)
    return true;
  const api::Key claim = referenced_key(api::kPersistentVolumeClaim,
                                        api::skim_value(volume->text(), {"spec", "claimRef"}));
  return static_cast<bool>(state.get(*claim.kind, claim.ns, claim.name));
}

}  // namespace

void add_volume_needs(const api::State& state, std::string_view node, std::set<api::Key>& wanted) {
  api::for_each(state, api::kPersistentVolume, {}, [&](const api::ObjectRef& volume) {
    const std::string_view csi = api::skim_value(volume->text(), {"spec", "csi"});
    if (csi.empty()) return;
    if (const auto record = api::replication_of(*volume); record && record->on(node) != nullptr)
      wanted.insert({&api::kSecret, std::string(api::kReplicationSecretNamespace),
                     record->secret_name(volume->name())});
    if (!wanted.contains(referenced_key(api::kPersistentVolumeClaim,
                                        api::skim_value(volume->text(), {"spec", "claimRef"}))))
      return;
    for (const std::string_view field :
         {"nodeStageSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"}) {
      if (const std::string_view reference = api::skim_value(csi, {field}); !reference.empty())
        wanted.insert(referenced_key(api::kSecret, reference));
    }
  });
  json::Tree tree;
  const api::ObjectRef own = state.get(api::kNode, {}, node);
  if (!tree.parse(attached_volumes(own))) return;
  for (const json::Node attached : tree.root()) {
    if (const auto id = api::CsiVolumeId::parse(attached["name"].string()))
      wanted.insert({&api::kVolumeAttachment, {}, id->attachment_name(node)});
  }
}

bool may_change_volume_needs(const api::State& state,
                             const api::Change& change,
                             std::string_view node) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kPersistentVolume)
    return concerns(state, change.before, node) || concerns(state, change.after, node);
  return &object.kind() == &api::kNode && object.name() == node &&
         attached_volumes(change.before) != attached_volumes(change.after);
}

}  // namespace coracle::client
