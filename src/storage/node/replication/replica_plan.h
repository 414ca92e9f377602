// SPDX-License-Identifier: GPL-2.0-or-later
// What a node does next with its replica: a pure function of the store's record, which may be
// stale, and of what the node sees. README.md has the rules that it keeps.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/api/replication.h"
#include "storage/node/replication/drbd_status.h"

namespace coracle::node {

enum class ReplicaStep : uint8_t {
  kPropose,     // Write ReplicaPlan::proposal, after a sync of the replica's file.
  kCreate,      // the file, with no valid data
  kAttach,      // Give it to DRBD, with a new session and without fencing.
  kInitialize,  // Declare it up to date, and a new volume's replicas equal.
  kConnect,     // with connection_key()
  kDisconnect,
  kFence,    // From now on, the loss of the peer suspends writes.
  kUnfence,  // The opposite. Suspended writes complete.
  kMarkAhead,
  kClearAhead,
  kPromote,
  kDemote,
  kAbort,   // Kill the users, and then fail their writes.
  kDetach,  // Remove the device.
  kGrowDevice,
  kRemoveFormer,  // files of earlier replicas on this node, unless they are marked as ahead
  kKeepAll,
  // These wait while writes are suspended, so the others can run beside one of them.
  kFormat,
  kMount,
  kUnmount,
  kGrowFileSystem,
};
inline constexpr size_t kReplicaStepCount = static_cast<size_t>(ReplicaStep::kGrowFileSystem) + 1;
inline bool uses_file_system(ReplicaStep step) {
  return step >= ReplicaStep::kFormat;
}

// On the node's disk.
struct ReplicaFiles {
  bool has_image = false;
  bool is_ahead = false;  // It may have acknowledged writes that the peer lacks.
  bool has_former = false;
  bool has_any = false;
};

// Until the next boot.
struct ReplicaAttachment {
  int64_t id = 0;
  int64_t minor = 0;
  std::string session = {};  // empty: there is no attachment
  std::string loop_device = {};
  std::string connection = {};    // the key that it last connected with
  std::string own_endpoint = {};  // of that connection
  std::string peer_endpoint = {};
};

struct ReplicaState {
  std::string node;
  std::string address;
  ReplicaFiles files;
  ReplicaAttachment attachment;
  DrbdStatus drbd;
  bool is_mounted = false;
  std::optional<bool> is_fenced;  // unknown to a new daemon
  bool is_aborted = false;        // since the promotion, as are the next two
  bool has_formatted = false;
  int64_t grown_bytes = 0;
  bool is_file_system_busy = false;
  bool is_used = false;  // or a user waits for it
  // The record is this node's own last write, and it has neither proposed nor been promoted since.
  bool is_confirmed = false;
  bool has_open_proposal = true;  // One that failed, or one of an earlier daemon, may yet succeed.
  bool is_peer_overdue = false;   // It has stayed primary for long while a user waits here.
  bool is_suspension_overdue = false;  // sync(2) waits for it, so the device cannot even reboot.
  int64_t capacity_bytes = 0;
  int64_t device_bytes = 0;
};

struct ReplicaPlan {
  // The most urgent first. Any one may be taken; then the plan must be made again.
  std::vector<ReplicaStep> steps;
  api::ReplicationRecord proposal;
  bool is_ready = false;     // for users
  std::string_view problem;  // that needs a person
};

// `record` is null if there is no such volume in the store.
ReplicaPlan plan_replica(const api::ReplicationRecord* record, const ReplicaState& state);
// Notes the end of a step in those parts of the state that cannot be observed.
void note_step(ReplicaStep step, bool has_succeeded, ReplicaState& state);
// Two nodes connect only if they have the same key. Empty: one of them has not registered.
std::string connection_key(const api::ReplicationRecord& record);

}  // namespace coracle::node
