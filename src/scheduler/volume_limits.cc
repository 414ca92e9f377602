// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/volume_limits.h"

#include <algorithm>

#include "api/pod/claims.h"
#include "api/relations.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"

namespace coracle::scheduler {

namespace {

// "driver/handle"; empty: no CSI driver's.
std::string id_of(const api::Object& volume) {
  const std::string_view driver = api::skim(volume.text(), {"spec", "csi", "driver"});
  if (driver.empty()) return {};
  return join({driver, "/", api::skim(volume.text(), {"spec", "csi", "volumeHandle"})});
}

// One that is yet to be made counts for the provisioner of its class.
std::string id_behind(const api::State& state, const api::Object& object) {
  json::Tree tree;
  const json::Node claim = object.parse(tree);
  if (const auto volume =
          state.get(api::kPersistentVolume, {}, claim["spec"]["volumeName"].string()))
    return id_of(*volume);
  const api::ObjectRef made_by = state.get(api::kStorageClass, {}, api::storage_class_of(claim));
  const std::string_view driver = made_by ? api::skim(made_by->text(), {"provisioner"}) : "";
  // No CSI driver has a slash in its name.
  return driver.empty() || contains(driver, "/") ? "" : join({driver, "/", object.uid()});
}

}  // namespace

VolumeLimits::VolumeLimits(const Board& board, const Shape& pod) : board_(board) {
  if (board.state() != nullptr) add_claims(pod, wanted_);
}

void VolumeLimits::add_claims(const Shape& pod, Volumes& volumes) const {
  for (const ClaimNeed& need : pod.needs.claims) {
    const api::ObjectRef claim =
        board_.state()->get(api::kPersistentVolumeClaim, pod.ns, need.name);
    if (std::string id = claim ? id_behind(*board_.state(), *claim) : ""; !id.empty())
      volumes.insert(std::move(id));
  }
}

// Those of its pods, and those that are not detached yet.
VolumeLimits::Volumes VolumeLimits::attached_to(const NodeOffer& node) const {
  Volumes volumes;
  for (const Placed* pod : board_.node(node.name)->pods)
    add_claims(*pod->shape, volumes);
  const api::State& state = *board_.state();
  api::for_each_related(
      state, api::related(api::Relation::kAttachmentOnNode, {node.name}),
      [&](const api::ObjectRef& attachment) {
        if (api::skim(attachment->text(), {"spec", "nodeName"}) != node.name) return;
        const auto name = api::skim(attachment->text(), {"spec", "source", "persistentVolumeName"});
        if (const auto volume = state.get(api::kPersistentVolume, {}, name))
          volumes.insert(id_of(*volume));
      });
  return volumes;
}

bool VolumeLimits::are_exceeded(const NodeOffer& node) const {
  if (wanted_.empty()) return false;
  const api::ObjectRef limits = board_.state()->get(api::kCSINode, {}, node.name);
  if (!limits) return false;
  const Volumes attached = attached_to(node);
  json::Tree tree;
  for (const json::Node driver : limits->parse(tree)["spec"]["drivers"]) {
    const std::string prefix = join({driver["name"].string(), "/"});
    const auto is_its = [&](const std::string& id) { return id.starts_with(prefix); };
    const int64_t more = std::ranges::count_if(
        wanted_, [&](const std::string& id) { return is_its(id) && !attached.contains(id); });
    const int64_t most = driver["allocatable"]["count"].integer(INT64_MAX);
    if (more > 0 && more + std::ranges::count_if(attached, is_its) > most) return true;
  }
  return false;
}

}  // namespace coracle::scheduler
