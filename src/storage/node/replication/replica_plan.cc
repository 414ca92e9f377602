// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/replication/replica_plan.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

// The users have left, or their writes fail.
void plan_demotion(const ReplicaState& state, ReplicaPlan& plan) {
  if (!state.is_file_system_busy)
    plan.steps.push_back(state.is_mounted ? ReplicaStep::kUnmount : ReplicaStep::kDemote);
}

// Takes a device out of use that must not acknowledge another write.
void plan_detachment(const ReplicaState& state, ReplicaPlan& plan) {
  if (!state.drbd.is_primary)
    plan.steps.push_back(ReplicaStep::kDetach);
  else if (!state.is_aborted)
    plan.steps.push_back(ReplicaStep::kAbort);
  else
    plan_demotion(state, plan);
}

// For a node that the record names. Each part returns true if the later ones must wait.
class ReplicaPlanner {
 public:
  ReplicaPlanner(const api::ReplicationRecord& record, const ReplicaState& state, ReplicaPlan& plan)
      : record_(record),
        state_(state),
        plan_(plan) {}

  void run() {
    if (plan_withdrawal() || plan_attachment() || plan_registration() || plan_failed_disk() ||
        plan_comparison())
      return;
    plan_.is_ready = is_wanted() && record_.writer == own_.node && record_.is_formatted &&
                     drbd_.is_primary && state_.is_mounted && !state_.is_file_system_busy;
    if (is_in_sync() ? plan_replicating() : plan_alone()) return;
    if (drbd_.is_primary)
      plan_primary();
    else
      plan_secondary();
    plan_connection();
    if (state_.files.has_former && own_.is_current && peer_.is_current)
      add(ReplicaStep::kRemoveFormer);
  }

 private:
  bool is_wanted() const { return state_.is_used && record_.primary == own_.node; }
  // A connection with another key is to a session that is over, and has not timed out yet.
  bool has_peer() const { return drbd_.has_peer() && state_.attachment.connection == key_; }
  bool is_in_sync() const {
    return has_peer() && drbd_.connection == DrbdConnection::kConnected && !drbd_.is_suspended &&
           drbd_.disk == DrbdDisk::kUpToDate && drbd_.peer_disk == DrbdDisk::kUpToDate;
  }
  bool has_all_writes() const {
    return own_.is_current && !own_.needs_comparison && drbd_.disk == DrbdDisk::kUpToDate;
  }
  bool is_candidate() const {
    return is_wanted() && has_all_writes() && (record_.is_formatted || peer_.is_current);
  }

  bool add(ReplicaStep step) {
    plan_.steps.push_back(step);
    return true;
  }
  api::ReplicationRecord& propose() {
    add(ReplicaStep::kPropose);
    return plan_.proposal;
  }
  // Takes the step once the store has just agreed that this node writes.
  void add_as_writer(ReplicaStep step) {
    if (state_.is_confirmed && record_.writer == own_.node)
      add(step);
    else
      propose().writer = own_.node;
  }

  bool plan_withdrawal() {
    // Only a store that was restored from a backup can contradict the mark.
    const bool is_contradicted = state_.files.is_ahead && !own_.is_current;
    if (is_contradicted)
      plan_.problem =
          "it has writes that the store does not know of; choose a replica with `coracle volume "
          "move --force`";
    const bool is_cut_off =
        drbd_.is_primary && !has_peer() &&
        (!own_.is_current || drbd_.disk == DrbdDisk::kFailed || state_.is_suspension_overdue);
    if (!is_contradicted && !is_cut_off && !state_.is_aborted) return false;
    if (drbd_.exists) plan_detachment(state_, plan_);
    return true;
  }

  bool plan_attachment() {
    if (drbd_.exists) return false;
    if (state_.files.has_image) return add(ReplicaStep::kAttach);
    if (own_.session.empty())
      return add(state_.is_confirmed ? ReplicaStep::kCreate : ReplicaStep::kPropose);
    if (!peer_.is_current && record_.is_formatted) {
      plan_.problem = "its file is gone; use `coracle volume move --force` or `import --force`";
      return true;
    }
    api::Replica& own = *propose().on(own_.node);
    own.session.clear();
    own.is_current = !peer_.is_current;
    return true;
  }

  // DRBD 8.4 completes a flush before the secondary has. So a power cut of the secondary may cost
  // it the last acknowledged writes.
  bool plan_registration() {
    const bool is_new_session = own_.session != state_.attachment.session;
    if (!is_new_session && own_.address == state_.address) return false;
    api::Replica& own = *propose().on(own_.node);
    own.session = state_.attachment.session;
    own.address = state_.address;
    if (is_new_session && record_.writer == peer_.node && peer_.is_current) own.is_current = false;
    // A writer that was marked as ahead had given up its peer before.
    if (is_new_session && record_.writer == own_.node && record_.is_formatted &&
        !state_.files.is_ahead && !peer_.session.empty())
      own.needs_comparison = true;
    return true;
  }

  // A secondary that loses the primary's disk begins a new generation. If that has happened, DRBD
  // makes this replica the target of a resync, and it is up to date only afterwards.
  bool plan_comparison() {
    const bool is_compared =
        has_peer() && drbd_.disk == DrbdDisk::kUpToDate &&
        (drbd_.peer_disk == DrbdDisk::kUpToDate || drbd_.peer_disk == DrbdDisk::kInconsistent);
    if (!own_.needs_comparison || !is_compared) return false;
    propose().on(own_.node)->needs_comparison = false;
    return true;
  }

  // DRBD goes on with one disk by itself, so both nodes hurry to record that.
  bool plan_failed_disk() {
    const bool has_failed = drbd_.disk == DrbdDisk::kFailed;
    if (has_failed) plan_.problem = "its device has failed; see dmesg";
    if (has_peer() && own_.is_current && peer_.is_current &&
        has_failed != (drbd_.peer_disk == DrbdDisk::kFailed)) {
      propose().on(has_failed ? own_.node : peer_.node)->is_current = false;
      return true;
    }
    return !drbd_.is_primary && (has_failed || drbd_.is_suspended) && add(ReplicaStep::kDetach);
  }

  bool plan_replicating() {
    if (state_.is_fenced != true) return add(ReplicaStep::kFence);
    if (state_.files.is_ahead) return add(ReplicaStep::kClearAhead);
    if (own_.is_current && !peer_.is_current) {
      propose().peer_of(own_.node).is_current = true;
      return true;
    }
    if ((drbd_.is_primary || drbd_.is_peer_primary) && state_.device_bytes < state_.capacity_bytes)
      add(ReplicaStep::kGrowDevice);
    return false;
  }

  // The reverse order. Even if the record shows the peer as outdated, a new write is needed: an
  // earlier proposal that it is current may still be on its way, and must lose.
  bool plan_alone() {
    if (drbd_.is_primary ? !has_all_writes() : !is_candidate() || drbd_.is_peer_primary)
      return false;
    if (record_.primary == peer_.node && peer_.is_current) return true;  // The peer takes over.
    // The peer may be a suspended primary, which any connection with the old key would resume.
    const bool is_takeover = !drbd_.is_primary && peer_.is_current;
    if (is_takeover && drbd_.connection != DrbdConnection::kStandAlone)
      return add(ReplicaStep::kDisconnect);
    if (is_takeover) ++plan_.proposal.takeovers;
    if (peer_.is_current || (!state_.files.is_ahead && !state_.is_confirmed)) {
      propose().writer = own_.node;
      plan_.proposal.peer_of(own_.node).is_current = false;
      return true;
    }
    if (!state_.files.is_ahead) return add(ReplicaStep::kMarkAhead);
    return (state_.is_fenced != false || drbd_.is_suspended) && add(ReplicaStep::kUnfence);
  }

  void plan_primary() {
    if (state_.is_file_system_busy) return;
    if (!state_.is_used || (!state_.is_mounted && (!is_wanted() || !own_.is_current))) {
      plan_demotion(state_, plan_);
    } else if (!record_.is_formatted) {
      if (state_.has_formatted && record_.writer == own_.node)
        propose().is_formatted = true;
      else
        add_as_writer(ReplicaStep::kFormat);
    } else if (!state_.is_mounted || (record_.writer != own_.node && is_candidate())) {
      add_as_writer(ReplicaStep::kMount);
    } else if (record_.file_system_bytes < state_.grown_bytes) {
      propose().file_system_bytes = state_.grown_bytes;
    } else if (record_.file_system_bytes < state_.capacity_bytes &&
               state_.capacity_bytes <= state_.device_bytes) {
      add(ReplicaStep::kGrowFileSystem);
    }
  }

  // A current replica is inconsistent while it is new, or if a crashed primary was lost during its
  // resync. That replaces only blocks whose writes were never acknowledged.
  void plan_secondary() {
    if (own_.is_current && has_peer() && drbd_.disk == DrbdDisk::kInconsistent &&
        drbd_.peer_disk == DrbdDisk::kInconsistent) {
      add(state_.is_confirmed ? ReplicaStep::kInitialize : ReplicaStep::kPropose);
    } else if (!is_candidate()) {
      if (record_.writer == own_.node && (is_in_sync() || !peer_.is_current))
        propose().writer.clear();
    } else if (!drbd_.is_peer_primary) {
      add_as_writer(ReplicaStep::kPromote);
    } else if (state_.is_peer_overdue) {
      add(state_.is_confirmed ? ReplicaStep::kDisconnect : ReplicaStep::kPropose);
    }
  }

  void plan_connection() {
    if (drbd_.connection != DrbdConnection::kStandAlone) {
      if (state_.attachment.connection != key_) add(ReplicaStep::kDisconnect);
    } else if (!key_.empty()) {
      add(state_.has_open_proposal ? ReplicaStep::kPropose : ReplicaStep::kConnect);
    }
  }

  const api::ReplicationRecord& record_;
  const ReplicaState& state_;
  ReplicaPlan& plan_;
  const DrbdStatus& drbd_ = state_.drbd;
  const api::Replica& own_ = *record_.on(state_.node);
  const api::Replica& peer_ = record_.peer_of(state_.node);
  const std::string key_ = connection_key(record_);
};

}  // namespace

ReplicaPlan plan_replica(const api::ReplicationRecord* record, const ReplicaState& state) {
  ReplicaPlan plan;
  if (record == nullptr) {  // That is no order to stop a user, or to remove a file.
    if (state.drbd.is_primary && !state.is_used && !state.drbd.is_suspended)
      plan_demotion(state, plan);
    else if (state.drbd.exists && !state.is_used)
      plan_detachment(state, plan);
    return plan;
  }
  plan.proposal = *record;
  ++plan.proposal.revision;
  const api::Replica* own = record->is_deleted ? nullptr : record->on(state.node);
  if (own != nullptr && (!state.drbd.exists || state.attachment.id == own->id))
    ReplicaPlanner(*record, state, plan).run();
  else if (state.drbd.exists)
    plan_detachment(state, plan);
  else if (record->is_deleted && state.files.has_any)
    plan.steps.push_back(ReplicaStep::kKeepAll);
  else if (state.files.has_former &&
           std::ranges::all_of(record->replicas, &api::Replica::is_current))
    plan.steps.push_back(ReplicaStep::kRemoveFormer);
  return plan;
}

void note_step(ReplicaStep step, bool has_succeeded, ReplicaState& state) {
  if (step == ReplicaStep::kFence || step == ReplicaStep::kUnfence || step == ReplicaStep::kAttach)
    state.is_fenced = has_succeeded ? std::optional(step == ReplicaStep::kFence) : std::nullopt;
  if (step == ReplicaStep::kPromote) state.is_confirmed = false;
  if (!has_succeeded) return;
  if (step == ReplicaStep::kAbort) state.is_aborted = true;
  if (step == ReplicaStep::kFormat) state.has_formatted = true;
  if (step == ReplicaStep::kDemote || step == ReplicaStep::kDetach) {
    state.is_aborted = state.is_aborted && step == ReplicaStep::kDemote;
    state.has_formatted = false;
    state.grown_bytes = 0;
  }
}

std::string connection_key(const api::ReplicationRecord& record) {
  std::string key = std::to_string(record.takeovers) + ";";
  for (const api::Replica& replica : record.replicas) {
    if (replica.session.empty()) return {};
    key += join({std::to_string(replica.id), "/", replica.session, "@", replica.address, ";"});
  }
  return key;
}

}  // namespace coracle::node
