// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/volume_transfer.h"

#include <algorithm>
#include <span>

#include "api/conditions.h"
#include "api/pod/claims.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kTransferKinds[] = {"Move", "Import", "Replace"};
constexpr std::string_view kTransferPhases[] = {"",          "Copying",    "Stopping",
                                                "Verified",  "Installing", "Installed",
                                                "Completed", "Failed",     "Unknown"};
constexpr size_t kTransferIdBytesMax = 32;

size_t position_among(std::span<const std::string_view> names, json::Node name) {
  return static_cast<size_t>(std::ranges::find(names, name.string("?")) - names.begin());
}

bool may_target_advance(TransferPhase from, TransferPhase to) {
  if (from == TransferPhase::kCopying)
    return to == TransferPhase::kStopping || to == TransferPhase::kFailed;
  if (from == TransferPhase::kStopping)
    return to == TransferPhase::kVerified || to == TransferPhase::kCopying ||
           to == TransferPhase::kFailed;
  return from == TransferPhase::kInstalling && to == TransferPhase::kInstalled;
}

}  // namespace

// An empty claim is locked from the start, so that no Pod fills it in the meantime.
bool VolumeTransfer::locks_volume() const {
  return needs_target() && (phase != TransferPhase::kCopying || kind == TransferKind::kImport);
}

std::string_view phase_name(TransferPhase phase) {
  return kTransferPhases[static_cast<size_t>(phase)];
}

VolumeTransfer transfer_of(json::Node volume) {
  VolumeTransfer transfer;
  const json::Node text = volume["metadata"]["annotations"][kTransferAnnotation];
  if (!text) return transfer;
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(text.string());
  const json::Node record = parsed ? *parsed : json::Node();
  const size_t kind = position_among(kTransferKinds, record["kind"]);
  const size_t phase = position_among(kTransferPhases, record["phase"]);
  transfer.id = record["id"].string();
  transfer.from = record["from"].string();
  transfer.to = record["to"].string();
  transfer.error = record["error"].string();
  transfer.source = record["source"].string();
  transfer.ignores_budgets =
      volume["metadata"]["annotations"][kTransferIgnoresBudgets].string("?") == transfer.id;
  transfer.phase = TransferPhase::kUnknown;
  if (kind == std::size(kTransferKinds) || phase == std::size(kTransferPhases) ||
      transfer.id.empty() || transfer.id.size() > kTransferIdBytesMax || !from_hex(transfer.id))
    return transfer;
  transfer.kind = static_cast<TransferKind>(kind);
  if (transfer.kind != TransferKind::kMove || transfer.from != transfer.to)
    transfer.phase = static_cast<TransferPhase>(phase);
  return transfer;
}

void write_transfer(json::Node patch, const VolumeTransfer& transfer) {
  json::Tree tree;
  const json::Node record = tree.make_object();
  record.set("id", transfer.id);
  record.set("kind", kTransferKinds[static_cast<size_t>(transfer.kind)]);
  record.set("from", transfer.from);
  record.set("to", transfer.to);
  record.set("phase", phase_name(transfer.phase));
  if (!transfer.error.empty()) record.set("error", transfer.error);
  if (!transfer.source.empty()) record.set("source", transfer.source);
  const json::Node annotations = patch.object("metadata").object("annotations");
  annotations.set(kTransferAnnotation, json::write(record));
  if (transfer.ignores_budgets) annotations.set(kTransferIgnoresBudgets, transfer.id);
  annotations.set_null(kVolumeLocked);
  if (!transfer.locks_volume()) return;
  annotations.set(kVolumeLocked,
                  join({"the claim is being ",
                        transfer.kind == TransferKind::kMove ? "moved to" : "imported on", " node ",
                        transfer.to, "; see `coracle volume ls`"}));
}

bool is_step_of_target(json::Node old_volume, json::Node volume, std::string_view node) {
  const VolumeTransfer before = transfer_of(old_volume);
  const VolumeTransfer after = transfer_of(volume);
  const bool was_locked{old_volume["metadata"]["annotations"][kVolumeLocked]};
  const bool is_locked{volume["metadata"]["annotations"][kVolumeLocked]};
  return before.to == node && after.to == node && after.id == before.id &&
         after.kind == before.kind && after.from == before.from && after.source == before.source &&

         may_target_advance(before.phase, after.phase) && is_locked == after.locks_volume() &&
         (was_locked || after.phase != TransferPhase::kVerified);
}

std::string_view pinned_host(json::Node volume) {
  const json::Node term = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"].first();
  return term["matchExpressions"].first()["values"].first().string();
}

bool is_movable(json::Node volume) {
  return volume["spec"]["local"] &&
         volume["metadata"]["annotations"][kProvisionedBy].string() == kLocalPath;
}

bool is_bound_user(json::Node pod, std::string_view claim) {
  const std::string_view phase = pod["status"]["phase"].string();
  return phase != "Succeeded" && phase != "Failed" && !pod["spec"]["nodeName"].string().empty() &&
         std::ranges::count(claims_of(pod), claim) > 0;
}

bool has_mounted_volumes(json::Node pod) {
  if (is_condition_true(pod["status"], "PodReadyToStartContainers")) return true;
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::Node status : pod["status"][list]) {
      const std::string_view reason = status["state"]["waiting"]["reason"].string();
      if (reason != "ContainerCreating" && reason != "PodInitializing") return true;
    }
  }
  return false;
}

}  // namespace coracle::api
