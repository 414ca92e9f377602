// SPDX-License-Identifier: GPL-2.0-or-later
// A move or an import of a claim, as an annotation of its PersistentVolume records it. A command
// starts it. The target node and a controller then take turns, so it needs the command no longer.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// Of a claim, "true": it is uploaded with the scheduled backups.
inline constexpr std::string_view kBackupLabel = "coracle.io/backup";
inline constexpr std::string_view kTransferAnnotation = "coracle.io/transfer";
// Of a volume: why the controller cannot stop the claim's Pods. A move stays in Copying meanwhile.
inline constexpr std::string_view kTransferObstacle = "coracle.io/transfer-obstacle";
// Of a volume: the ID of a transfer that deletes Pods. It is apart from the record, which a node of
// release 0.2.0 writes anew with only the members that it knows.
inline constexpr std::string_view kTransferIgnoresBudgets = "coracle.io/transfer-ignores-budgets";
inline constexpr std::string_view kVolumesPath = "/volumes/";  // of the kubelet API
inline constexpr std::string_view kUploadProtocol = "volume.coracle.io/1";
// In the length of an upload's frame: it names the folder of the archive that is the claim's root.
inline constexpr uint32_t kUploadRootFrame = 0x80000000;

enum class TransferKind : uint8_t {
  kMove,
  kImport,   // into a claim without data
  kReplace,  // an import with --force
};

enum class TransferPhase : uint8_t {
  kNone,
  kCopying,     // The target fills a staging directory while Pods run.
  kStopping,    // The controller stops the Pods, and the target makes the last pass.
  kVerified,    // The copy is whole and durable. The controller points the volume at the target.
  kInstalling,  // There is no way back. The target renames the copy into place.
  kInstalled,   // The controller deletes the Pods that wait on another node.
  kCompleted,
  kFailed,   // The claim has the data that it had before.
  kUnknown,  // written by a later release, or by hand: nobody acts on it
};

struct VolumeTransfer {
  TransferKind kind = TransferKind::kMove;
  TransferPhase phase = TransferPhase::kNone;
  std::string id = {};    // hexadecimal
  std::string from = {};  // names of Nodes
  std::string to = {};
  std::string error = {};
  std::string source = {};       // Instead of an upload, an import takes these kept data on `to`.
  bool ignores_budgets = false;  // The Pods are deleted, and not evicted.

  bool can_be_cancelled() const {
    return phase >= TransferPhase::kCopying && phase <= TransferPhase::kVerified;
  }
  bool needs_target() const { return can_be_cancelled() || phase == TransferPhase::kInstalling; }
  bool is_installed() const {
    return phase == TransferPhase::kInstalled || phase == TransferPhase::kCompleted;
  }
  bool is_over() const {
    return phase == TransferPhase::kNone || phase == TransferPhase::kCompleted ||
           phase == TransferPhase::kFailed;
  }
  bool locks_volume() const;
  void fail(std::string_view why) {
    phase = TransferPhase::kFailed;
    error = why;
  }
};

std::string_view phase_name(TransferPhase phase);
VolumeTransfer transfer_of(json::Node volume);
// Makes `patch` a merge patch that records the transfer, and sets or removes the lock with it.
void write_transfer(json::Node patch, const VolumeTransfer& transfer);
// Whether the annotations change only by a step that `node` may take as the target.
bool is_step_of_target(json::Node old_volume, json::Node volume, std::string_view node);

std::string_view pinned_host(json::Node volume);  // as its node affinity names it
bool is_movable(json::Node volume);               // The local-path provisioner made it.

// Whether a Pod that has not ended is bound to a node, and names this claim.
bool is_bound_user(json::Node pod, std::string_view claim);
// Whether its status shows that it is past the set-up of its volumes, where a lock would hold it.
bool has_mounted_volumes(json::Node pod);

}  // namespace coracle::api
