// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod_views.h"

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
