// SPDX-License-Identifier: GPL-2.0-or-later
// The leader's part of a move or an import (api/pod/volume_transfer.h): stops the Pods of a locked
// claim, points the volume at the verified copy, and lifts the lock if the target node is lost.
#include "api/pod/volume_transfer.h"

#include "api/conditions.h"
#include "api/pod/claims.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/rows.h"
#include "controllers/volume/volumes.h"

namespace coracle::controllers {
namespace {

using api::TransferPhase;

// A Pod that only waits for the lock is deleted once, at the end, if it is on the wrong node.
void delete_claim_users(const Now& now,
                        json::Node claim,
                        const api::VolumeTransfer& transfer,
                        api::Plan& plan) {
  const std::string_view name = claim["name"].string();
  api::for_each(now.state, api::kPod, claim["namespace"].string("default"),
                [&](const api::ObjectRef& object) {
                  if (object->deleting() || !contains(object->text(), name)) return;
                  const Parsed pod = parse(object);
                  const bool must_end = transfer.is_installed()
                                            ? api::node_of(*object) != transfer.to
                                            : api::has_mounted_volumes(pod.node);
                  if (must_end && api::is_bound_user(pod.node, name))
                    plan.calls.push_back(delete_call(*object));
                });
}

// `target` is null if the Node is gone.
void advance_transfer(json::Node volume, json::Node target, api::VolumeTransfer& transfer) {
  if (transfer.phase == TransferPhase::kInstalled) transfer.phase = TransferPhase::kCompleted;
  if (!transfer.can_be_cancelled()) return;
  const bool is_ready = api::is_condition_true(target["status"], "Ready");
  if (volume["status"]["phase"].string() != "Bound")
    transfer.error = "the claim was deleted";
  else if (!target || (!is_ready && transfer.kind != api::TransferKind::kMove))
    transfer.error = join({"node ", transfer.to, target ? " is not ready" : " was deleted"});
  else if (!is_ready)
    transfer.phase = TransferPhase::kCopying;
  else if (transfer.phase == TransferPhase::kVerified)
    transfer.phase = TransferPhase::kInstalling;
  if (!transfer.error.empty()) transfer.phase = TransferPhase::kFailed;
}

Result<api::Plan> plan_transfer(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kPersistentVolume, {}, key.name);
  if (!object || !contains(object->text(), api::kTransferAnnotation)) return plan;
  const Parsed volume = parse(object);
  api::VolumeTransfer transfer = api::transfer_of(volume.node);
  const TransferPhase before = transfer.phase;
  const api::ObjectRef node = now.state.get(api::kNode, {}, transfer.to);
  json::Tree node_tree;
  const json::Node target = node ? node->parse(node_tree) : json::Node();
  advance_transfer(volume.node, target, transfer);
  if (transfer.phase == TransferPhase::kStopping || before == TransferPhase::kInstalled)
    delete_claim_users(now, volume.node["spec"]["claimRef"], transfer, plan);
  // Polling spares an idle cluster the watches of all Pods and Nodes.
  if (transfer.can_be_cancelled()) look_again(plan, seconds(transfer.locks_volume() ? 1 : 30));
  if (transfer.phase == before) return plan;
  json::Tree tree;
  const json::Node patch = tree.make_object();
  api::write_transfer(patch, transfer);
  if (transfer.phase == TransferPhase::kInstalling && api::is_movable(volume.node)) {
    place_local_volume(patch.object("spec"), key.name, target);
    patch["metadata"]["annotations"].set(api::kDirectoryCreated, "true");
  }
  plan.slow_start = true;
  plan.calls.push_back(merge_patch_call(volume, json::write(patch)));
  return plan;
}

constexpr Watch kTransferWatches[] = {{&api::kPersistentVolume, wake_itself}};

}  // namespace

const Controller kVolumeTransferController{"volume-transfer-controller", kTransferWatches,
                                           plan_transfer, nullptr};

}  // namespace coracle::controllers
