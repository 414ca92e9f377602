// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/api/volume_facts.h"

#include "api/pod/volume_transfer.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "storage/api/data_history.h"
#include "storage/api/volume_access.h"

namespace coracle::node {

bool is_released_volume(json::Node volume) {
  return volume["metadata"]["deletionTimestamp"] &&
         volume["spec"]["persistentVolumeReclaimPolicy"].string() == "Delete" &&
         volume["status"]["phase"].string() != "Bound";
}

VolumeFacts volume_facts(const api::State& state, std::string_view node, std::string_view volume) {
  VolumeFacts facts;
  const api::ObjectRef self = state.get(api::kNode, {}, node);
  const api::ObjectRef object = state.get(api::kPersistentVolume, {}, volume);
  if (!object && state.lacks(api::kPersistentVolume, {}, volume))
    facts.place = VolumePlace::kAbsent;
  if (!object || !self) return facts;
  json::Tree tree;
  json::Tree node_tree;
  const json::Node root = object->parse(tree);
  if (!api::is_movable(root) || !api::transfer_of(root).is_over()) return facts;
  facts.node = node;
  facts.history = api::data_history(root);
  facts.host = api::pinned_host(root);
  facts.ns = root["spec"]["claimRef"]["namespace"].string();
  facts.claim = root["spec"]["claimRef"]["name"].string();
  if (!api::is_served_by(root, self->parse(node_tree)))
    facts.place = is_released_volume(root) ? VolumePlace::kReleased : VolumePlace::kElsewhere;
  else if (!object->deleting() || root["status"]["phase"].string() == "Bound")
    facts.place = VolumePlace::kHere;
  return facts;
}

bool is_named_by_other_volume(const api::State& state, std::string_view directory) {
  const std::string end = join({"/storage/", directory});
  bool found = false;
  const bool is_complete =
      api::for_each(state, api::kPersistentVolume, {}, [&](const api::ObjectRef& volume) {
        if (volume->name() == directory || !contains(volume->text(), end)) return;
        for (const std::string_view type : {"local", "hostPath"})
          found = found || contains(api::skim(volume->text(), {"spec", type, "path"}), end);
      });
  return found || !is_complete;
}

}  // namespace coracle::node
