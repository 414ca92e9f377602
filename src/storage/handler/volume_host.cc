// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/volume_host.h"

#include "api/conditions.h"
#include "api/pod/claims.h"
#include "base/bytes.h"
#include "storage/api/volume_access.h"

namespace coracle::nodeapi {

VolumeView VolumeHost::view(std::string_view volume) const {
  const api::State& state = node.client.state();
  VolumeView view;
  view.object = state.get(api::kPersistentVolume, {}, volume);
  if (!view.object) {
    if (!state.lacks(api::kPersistentVolume, {}, volume))
      view.transfer.phase = api::TransferPhase::kUnknown;
    return view;
  }
  json::Tree tree;
  json::Tree node_tree;
  const json::Node root = view.object->parse(tree);
  const api::ObjectRef self = state.get(api::kNode, {}, name());
  view.transfer = api::transfer_of(root);
  view.unsupported_type = api::unsupported_volume_type(root);
  const json::Node own = self ? self->parse(node_tree) : json::Node();
  view.is_served_here = own && api::is_served_by(root, own);
  view.is_node_ready = api::is_condition_true(own["status"], "Ready");
  view.is_movable = api::is_movable(root);
  view.is_released = view.object->deleting() && root["status"]["phase"].string() != "Bound";
  view.is_held_by_budget = bool{root["metadata"]["annotations"][api::kTransferObstacle]};
  view.is_locked = bool{root["metadata"]["annotations"][api::kVolumeLocked]};
  return view;
}

std::string VolumeHost::storage_path(std::string_view volume) const {
  return join({node.options.storage_directory(), "/", volume});
}

bool VolumeHost::is_in_use(const std::string& volume) const {
  return volumes.is_in_use(volume);
}

}  // namespace coracle::nodeapi
