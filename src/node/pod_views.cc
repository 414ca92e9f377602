// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod_views.h"

#include <algorithm>

#include "api/pod/claims.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {

std::set<std::string> PodImageView::images_in_use() const {
  std::set<std::string> ids;
  for (const auto& [uid, actor] : pods_)
    actor->starter().add_images_in_use(ids);
  return ids;
}

void PodImageView::on_images_changed() {
  for (const auto& [uid, actor] : pods_)
    actor->images_changed();
  registration_.schedule();
}

void PodImageView::on_image_warning(std::string_view reason, const std::string& message) {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  if (node) events_.warning(*node, reason, message);
}

std::vector<api::ObjectRef> PodVolumeView::known_pods() const {
  std::vector<api::ObjectRef> known;
  for (const auto& [uid, actor] : pods_.all()) {
    if (actor->object()) known.push_back(actor->object());
  }
  return known;
}

// A Pod whose object is unknown may have any claim of its namespace.
bool PodVolumeView::may_use_claim(std::string_view ns, std::string_view claim) const {
  for (const auto& [uid, actor] : pods_.all()) {
    const std::string& own = actor->record().ns;
    if (!actor->uses_volumes() || (!own.empty() && own != ns)) continue;
    json::Tree tree;
    if (!actor->object() ||
        std::ranges::count(api::claims_of(actor->object()->parse(tree)), claim) > 0)
      return true;
  }
  return false;
}

void PodVolumeView::on_mounts_changed(std::string_view uid) {
  if (PodActor* actor = pods_.find(uid)) actor->volumes_changed();
}

void PodVolumeView::on_volume_lost(std::string_view uid, bool may_return) {
  PodActor* actor = pods_.find(uid);
  if (actor == nullptr || actor->record().failed || actor->record().phase >= Phase::kEnded) return;
  if (may_return) return actor->remount();
  actor->evict("A volume of the Pod can no longer be used on this node.", PodActor::Logs::kKeep);
}

std::vector<NetworkedPod> PodNetworkView::networked_pods() const {
  std::vector<NetworkedPod> all;
  for (const auto& [uid, actor] : pods_) {
    const PodRecord& record = actor->record();
    const bool is_running = record.phase == Phase::kRunning || record.phase == Phase::kStopping;
    if (record.ip && (is_running || record.phase == Phase::kSettingUp))
      all.push_back({record.ns, actor->object(), actor->sandbox().link(), is_running});
  }
  return all;
}

}  // namespace coracle::node
