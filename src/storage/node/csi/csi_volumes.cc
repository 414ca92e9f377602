// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/csi_volumes.h"

#include "api/pod/node_pods.h"
#include "base/search.h"
#include "storage/node/csi/csi_paths.h"

namespace coracle::node {
namespace {

std::string unique_name_of(const VolumeMount& mount) {
  return api::CsiVolumeId{mount.driver, mount.handle}.unique_name();
}

}  // namespace

void CsiVolumes::start() {
  if (owns_directory_ && node_.disk.stat(node_.options.kubelet_directory + "/plugins_registry"))
    activate();
  if (const api::ObjectRef own = node_.client.state().get(api::kNode, {}, node_.options.node_name))
    activate_for(*own);
  for (const api::ObjectRef& pod : node_volumes_.users().known_pods())
    activate_for(*pod);
}

void CsiVolumes::activate() {
  if (registry_ != nullptr) return;
  port::TurnEnd& owner = *this;
  registry_ = std::make_unique<CsiRegistry>(node_, files_,
                                            Callback<>(this, &CsiVolumes::on_plugins_changed));
  reporter_ = std::make_unique<CsiNodeReporter>(node_, owner);
}

// A driver's Pod, or the own Node with what an earlier daemon has reported.
void CsiVolumes::activate_for(const api::Object& object) {
  const std::string_view text = object.text();
  json::Tree tree;
  if (&object.kind() == &api::kPod
          ? contains(text, kKubeletDirectory) && api::node_of(object) == node_.options.node_name &&
                mounts_kubelet_path(object.parse(tree))
          : contains(text, kCsiNodeIds) || contains(text, "\"volumesInUse\""))
    activate();
}

void CsiVolumes::on_change(const api::Change& change) {
  const api::Kind* kind = &change.after->kind();
  const bool is_own_node = kind == &api::kNode && change.after->name() == node_.options.node_name;
  if (registry_ == nullptr) {
    if (is_own_node || kind == &api::kPod) activate_for(*change.after);
  } else if (is_own_node ||
             (!volumes_.empty() && (kind == &api::kCSIDriver || kind == &api::kVolumeAttachment ||
                                    kind == &api::kSecret))) {
    node_.ports.clock.at_turn_end(*this);
  }
}

CsiVolume& CsiVolumes::volume_of(const VolumeMount& mount) {
  activate();
  Entry& entry = volumes_[unique_name_of(mount)];
  if (entry.volume == nullptr) {
    port::TurnEnd& owner = *this;
    entry = {mount.is_inline ? "" : mount.driver,
             std::make_unique<CsiVolume>(node_, devices_, owner)};
    node_.ports.clock.at_turn_end(*this);
  }
  entry.volume->add(mount);
  return *entry.volume;
}

Result<> CsiVolumes::set_up(const VolumeMount& mount, const MountRequest& request) {
  CsiVolume& volume = volume_of(mount);
  CsiPlugin* plugin = registry_->find(mount.driver);
  const bool is_published = volume.is_published(mount);
  if (plugin == nullptr) {
    if (is_published) return {};
    return registry_->is_complete() ? unregistered_driver(mount.driver)
                                    : waiting_for("the registration of " + mount.driver);
  }
  const api::State& state = node_.client.state();
  CsiRequests requests(state, mount, request, plugin->info());
  TRY(requests.check_lifecycle_mode());
  if (!mount.is_inline && api::needs_attachment(state, mount.driver)) {
    TRY(requests.read_attachment(node_.options.node_name));
    if (!is_published && reporter_->is_reporting_volumes())
      return waiting_for("the Node's status.volumesInUse");
  }
  TRY(volume.set_up(mount, requests, *plugin));
  if (!request.source.is_read_only())
    volume.expand(request.source.persistent_volume, requests, *plugin);
  return {};
}

Result<> CsiVolumes::tear_down(const VolumeMount& mount) {
  CsiVolume& volume = volume_of(mount);
  const bool is_expected =
      !registry_->is_complete() || node_.client.state().get(api::kCSIDriver, {}, mount.driver);
  TRY(volume.tear_down(mount, registry_->find(mount.driver), is_expected));
  if (volume.is_unused()) volumes_.erase(unique_name_of(mount));
  node_.ports.clock.at_turn_end(*this);
  return {};
}

bool CsiVolumes::holds_user(const VolumeMount& mount) const {
  const auto found = volumes_.find(unique_name_of(mount));
  return found == volumes_.end() || !found->second.volume->has_failed_to_unstage(mount);
}

MountedVolume CsiVolumes::locate(const VolumeMount& mount) const {
  const auto found = volumes_.find(unique_name_of(mount));
  if (found == volumes_.end() || !found->second.volume->was_published(mount))
    return {mount.name, {}, false};
  return {mount.name, target_path(mount, node_.options.kubelet_directory),
          found->second.volume->needs_fs_group()};
}

std::optional<VolumeStatistics> CsiVolumes::statistics(const VolumeMount& mount) {
  CsiVolume& volume = volume_of(mount);
  CsiPlugin* plugin = registry_->find(mount.driver);
  return plugin != nullptr ? volume.statistics(mount, *plugin) : std::nullopt;
}

void CsiVolumes::on_plugins_changed() {
  for (const auto& [name, entry] : volumes_)
    entry.volume->retry_now();
  node_.ports.clock.at_turn_end(*this);
}

void CsiVolumes::on_turn_end() {
  node_volumes_.on_volumes_changed();
  const api::State& state = node_.client.state();
  const api::ObjectRef own = state.get(api::kNode, {}, node_.options.node_name);
  if (!own) return;
  if (registry_->is_complete()) reporter_->report_drivers(*own, registry_->drivers());
  std::vector<std::string> in_use;
  for (const auto& [name, entry] : volumes_) {
    if (api::needs_attachment(state, entry.persistent_driver)) in_use.push_back(name);
  }
  reporter_->report_volumes(*own, in_use);
}

}  // namespace coracle::node
