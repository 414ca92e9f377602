// SPDX-License-Identifier: GPL-2.0-or-later
// The leader's part of a move or an import (api/pod/volume_transfer.h): stops the Pods of a locked
// claim, points the volume at the verified copy, and lifts the lock if the target node is lost. It
// also starts the transfer to a newer copy that a node has found (storage/api/data_history.h).
#include "api/pod/volume_transfer.h"

#include "api/conditions.h"
#include "api/pod/claims.h"
#include "base/bytes.h"
#include "base/search.h"
#include "storage/api/data_history.h"
#include "storage/controller/claim_disruption.h"
#include "storage/controller/rows.h"
#include "storage/controller/volumes.h"

namespace coracle::controllers {
namespace {

using api::TransferPhase;

// An import fails at its start, or after this wait. It must not replace the data hours later.
constexpr Duration kImportStart = seconds(10);
constexpr Duration kImportBudgetWait = minutes(1);
constexpr Duration kNewerCopyPoll = seconds(10);

struct TransferPods {
  std::vector<api::ObjectRef> to_stop;
  std::string ending;  // The name of one that is terminating.
  bool is_complete = true;
};

// A Pod that only waits for the lock is deleted once, at the end, if it is on the wrong node. One
// whose sandbox is being set up soon either has mounted the claim, or waits for the lock too.
TransferPods find_transfer_pods(const Now& now,
                                json::Node volume,
                                const api::VolumeTransfer& transfer) {
  TransferPods pods;
  const json::Node claim = volume["spec"]["claimRef"];
  const std::string_view name = claim["name"].string();
  const auto take = [&](const api::ObjectRef& object) {
    if (!contains(object->text(), name)) return;
    const Parsed pod = parse(object);
    const bool must_end = transfer.is_installed() ? api::node_of(*object) != transfer.to
                                                  : api::has_mounted_volumes(pod.node);
    if (!must_end || !api::is_bound_user(pod.node, name)) return;
    if (object->deleting())
      pods.ending = object->name();
    else
      pods.to_stop.push_back(object);
  };
  pods.is_complete = api::for_each_related(
      now.state,
      api::related(api::Relation::kClaimUser, {claim["namespace"].string("default"), name}), take);
  return pods;
}

// `target` is null if the Node is gone.
void check_transfer(json::Node volume, json::Node target, api::VolumeTransfer& transfer) {
  if (!transfer.can_be_cancelled()) return;
  const bool is_ready = api::is_condition_true(target["status"], "Ready");
  if (volume["status"]["phase"].string() != "Bound")
    transfer.fail("the claim was deleted");
  else if (!target || (!is_ready && transfer.kind != api::TransferKind::kMove))
    transfer.fail(join({"node ", transfer.to, target ? " is not ready" : " was deleted"}));
  else if (!is_ready)
    transfer.phase = TransferPhase::kCopying;
}

// It counts from this leader's first look.
Duration time_in_phase(const Now& now,
                       const api::Object& volume,
                       const api::VolumeTransfer& transfer) {
  if (now.memories == nullptr) return {};
  auto& seen = now.memories->of({&api::kPersistentVolume, {}, std::string(volume.name())}).failures;
  const std::string phase = join({transfer.id, api::phase_name(transfer.phase)});
  if (!seen.contains(phase)) seen = {{phase, {now.mono}}};
  return now.mono - seen[phase].last;
}

// Stops the Pods if it is time, and returns what the transfer must wait for.
std::string stop_claim_users(const Now& now,
                             const Parsed& volume,
                             api::VolumeTransfer& transfer,
                             api::Plan& plan) {
  // The target sees only its own Pods, but those of any node can write to an NFS volume.
  const bool is_shared{volume.node["spec"]["nfs"]};
  const bool is_copying = transfer.phase == TransferPhase::kCopying;
  const bool is_installed = transfer.phase == TransferPhase::kInstalled;
  if (!is_copying && transfer.phase != TransferPhase::kStopping &&
      !(is_shared ? transfer.phase == TransferPhase::kVerified : is_installed))
    return {};
  const TransferPods pods = find_transfer_pods(now, volume.node, transfer);
  const Duration waited = time_in_phase(now, *volume.ref, transfer);
  const bool evicts = !transfer.ignores_budgets && !is_installed;
  if (std::string obstacle = evicts ? disruption_obstacle(now.state, pods.to_stop) : "";
      !obstacle.empty()) {
    obstacle += "; --disable-eviction overrides this";
    if (transfer.kind == api::TransferKind::kMove)
      transfer.phase = TransferPhase::kCopying;
    else if (is_copying ? waited < kImportStart : waited > kImportBudgetWait)
      transfer.fail(obstacle);
    else if (is_copying)
      return {};
    return transfer.is_over() ? std::string() : obstacle;
  }
  if (is_copying) return {};
  for (const api::ObjectRef& pod : pods.to_stop)
    plan.calls.push_back(evicts ? eviction_call(*pod) : delete_call(*pod));
  if (is_shared && !pods.is_complete) return "a Pod of the namespace cannot be read";
  if (!is_shared || (pods.to_stop.empty() && pods.ending.empty())) return {};
  return join(
      {"waiting for Pod ", pods.ending.empty() ? pods.to_stop[0]->name() : pods.ending, " to end"});
}

// No Pod can be running on a directory that is missing, so no budget applies.
void plan_newer_copy(const Now& now, const Parsed& volume, api::Plan& plan) {
  const json::Node annotations = volume.node["metadata"]["annotations"];
  const std::string_view holder = annotations[api::kNewerCopy].string();
  const api::ObjectRef node = now.state.get(api::kNode, {}, holder);
  if (!node || !api::is_movable(volume.node) || volume.node["status"]["phase"].string() != "Bound")
    return;
  if (!api::is_condition_true(parse(node).node["status"], "Ready") ||
      (!annotations[api::kDirectoryMissing] && has_pinned_node(now.state, volume.node)))
    return look_again(plan, kNewerCopyPoll);
  std::string id;
  put_u32(id, crc32c(join({holder, api::data_history(volume.node)})));
  put_u32(id, static_cast<uint32_t>(volume.ref->version()));
  json::Tree tree;
  const json::Node patch = tree.make_object();
  api::write_transfer(patch, {.kind = api::TransferKind::kImport,
                              .phase = TransferPhase::kCopying,
                              .id = hex(id),
                              .from = std::string(api::pinned_host(volume.node)),
                              .to = std::string(holder),
                              .source = std::string(volume.ref->name()),
                              .ignores_budgets = true});
  patch["metadata"]["annotations"].set_null(api::kNewerCopy);
  patch["metadata"]["annotations"].set_null(api::kDirectoryMissing);
  plan.add(merge_patch_call(volume, json::write(patch)),
           {volume.ref,
            false,
            "NewerCopyFound",
            join({"the claim returns to node ", holder, ", which has its newest data"}),
            {}});
}

void point_at_copy(json::Node patch,
                   const Parsed& volume,
                   json::Node target,
                   const api::VolumeTransfer& transfer) {
  place_local_volume(patch.object("spec"), volume.ref->name(), target);
  const json::Node annotations = patch["metadata"]["annotations"];
  annotations.set(api::kDirectoryCreated, "true");
  annotations.set(api::kDataHistory,
                  api::extend_history(api::data_history(volume.node), transfer.id, transfer.from));
  annotations.set_null(api::kNewerCopy);
  annotations.set_null(api::kDirectoryMissing);
}

Result<api::Plan> plan_transfer(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kPersistentVolume, {}, key.name);
  if (!object || (!contains(object->text(), api::kTransferAnnotation) &&
                  !contains(object->text(), api::kNewerCopy)))
    return plan;
  const Parsed volume = parse(object);
  const json::Node annotations = volume.node["metadata"]["annotations"];
  api::VolumeTransfer transfer = api::transfer_of(volume.node);
  const TransferPhase before = transfer.phase;
  if (annotations[api::kNewerCopy] && transfer.is_over()) {
    plan_newer_copy(now, volume, plan);
    return plan;
  }
  const api::ObjectRef node = now.state.get(api::kNode, {}, transfer.to);
  json::Tree node_tree;
  const json::Node target = node ? node->parse(node_tree) : json::Node();
  check_transfer(volume.node, target, transfer);
  const std::string obstacle = stop_claim_users(now, volume, transfer, plan);
  if (transfer.phase == TransferPhase::kVerified && obstacle.empty())
    transfer.phase = TransferPhase::kInstalling;
  if (transfer.phase == TransferPhase::kInstalled) transfer.phase = TransferPhase::kCompleted;
  // Polling spares an idle cluster the watches of all Pods and Nodes.
  if (transfer.can_be_cancelled())
    look_again(plan, seconds(transfer.locks_volume() ? 1 : obstacle.empty() ? 30 : 5));
  if (transfer.phase == before && obstacle == annotations[api::kTransferObstacle].string())
    return plan;
  json::Tree tree;
  const json::Node patch = tree.make_object();
  if (transfer.phase != before) api::write_transfer(patch, transfer);
  const json::Node changes = patch.object("metadata").object("annotations");
  if (obstacle.empty())
    changes.set_null(api::kTransferObstacle);
  else
    changes.set(api::kTransferObstacle, obstacle);
  if (transfer.phase == TransferPhase::kInstalling && transfer.phase != before &&
      api::is_movable(volume.node))
    point_at_copy(patch, volume, target, transfer);
  plan.slow_start = true;
  plan.calls.push_back(merge_patch_call(volume, json::write(patch)));
  return plan;
}

constexpr Watch kTransferWatches[] = {{&api::kPersistentVolume, wake_itself}};

}  // namespace

const Controller kVolumeTransferController{"volume-transfer-controller", kTransferWatches,
                                           plan_transfer, nullptr};

}  // namespace coracle::controllers
