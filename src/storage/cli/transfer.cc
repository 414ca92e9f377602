// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/cli/transfer.h"

#include "api/pod/claims.h"
#include "base/backoff.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/pause.h"
#include "cli/io/printable.h"
#include "cli/io/progress_bar.h"
#include "storage/api/replication.h"

namespace coracle::cli {
namespace {

constexpr Backoff kTransferPoll(milliseconds(50), seconds(1));
constexpr size_t kFailedPollsMax = 30;

}  // namespace

// A forced import takes over from any transfer, also from one whose target was lost.
Result<> Transfer::begin(api::VolumeTransfer wanted) {
  char id[8];
  api_.machine().random().fill(id, sizeof id);
  wanted.id = hex({id, sizeof id});
  wanted.phase = api::TransferPhase::kCopying;
  wanted.from = claim_.node_name();
  for (size_t attempt = 1;; ++attempt) {
    TRY(api_.get_volume(volume_name_, volume_));
    const api::VolumeTransfer other = api::transfer_of(volume_.root);
    if (!json::equal(volume_.root["spec"], claim_.volume()["spec"]))
      return refused({"the volume has just changed; try again"});
    if (other.needs_target() && wanted.kind != api::TransferKind::kReplace)
      return refused({"a transfer to node ", other.to,
                      " is under way; to cancel it, move the claim to ", other.from});
    const json::Node lock = volume_.root["metadata"]["annotations"][api::kVolumeLocked];
    if (lock && !other.needs_target()) return refused({"the volume is locked: ", lock.string()});
    // A Pod or a backup may have moved a replicated claim to its other node meanwhile.
    const std::optional<api::ReplicationRecord> replicas = api::replication_of(volume_.root);
    if (replicas && !replicas->primary.empty()) {
      if (!wanted.source.empty() && replicas->primary != wanted.to)
        return refused({"the claim has just moved to node ", replicas->primary, "; try again"});
      wanted.from = wanted.to = replicas->primary;
    }
    state_ = wanted;
    Result<> recorded = api_.record(volume_.root, state_);
    if (recorded || !api_.should_retry(attempt)) return recorded;
  }
}

Result<> Transfer::ignore_budgets() {
  for (size_t attempt = 1;; ++attempt) {
    TRY(refresh());
    if (std::exchange(state_.ignores_budgets, true) || !state_.can_be_cancelled()) return {};
    Result<> recorded = api_.record(volume_.root, state_);
    if (recorded || !api_.should_retry(attempt)) return recorded;
    state_.ignores_budgets = false;
  }
}

Result<> Transfer::refresh() {
  for (size_t failures = 0;; ++failures) {
    const Result<> got = api_.get_volume(volume_name_, volume_);
    if (got) break;
    if (failures == kFailedPollsMax || api_.session().status() == 404)
      return refused({got.error().message, "; `coracle volume ls` shows the outcome"});
    pause(api_.machine(), seconds(1));
  }
  const api::VolumeTransfer now = api::transfer_of(volume_.root);
  if (now.id != state_.id || now.phase == api::TransferPhase::kUnknown)
    return refused({"another command has taken over"});
  state_.phase = now.phase;
  if (now.phase == api::TransferPhase::kFailed) return refused({now.error});
  return {};
}

Result<> Transfer::wait_for_target() {
  Backoff poll = kTransferPoll;
  std::string shown;
  for (size_t failed_polls = 0; failed_polls < kFailedPollsMax;) {
    Document status;
    TRY(api_.get_status(state_.to, volume_name_, status));
    const std::string_view obstacle = status.root["obstacle"].string();
    if (status.root["id"].string() != state_.id)
      ++failed_polls;
    else if (obstacle.empty())
      return {};
    else if (std::exchange(shown, obstacle) != obstacle)
      print_error(join({printable(obstacle), "\n"}));
    pause(api_.machine(), poll.next());
    TRY(refresh());
  }
  return refused({"node ", state_.to, " does not begin the import"});
}

Result<> Transfer::wait_until_completed() {
  ProgressBar progress;
  std::string shown;
  for (Backoff poll = kTransferPoll;; pause(api_.machine(), poll.next())) {
    TRY(refresh());
    if (state_.phase == api::TransferPhase::kCompleted) return {};
    Document status;
    const Result<> got = api_.get_status(state_.to, volume_name_, status);
    if (!got && got.error().code == Code::kNotFound) {
      if (state_.can_be_cancelled()) TRY(cancel(got.error().message));
      if (state_.phase == api::TransferPhase::kFailed) return refused({got.error().message});
      return refused({got.error().message,
                      " after the claim had switched to it; look for a copy with `coracle volume "
                      "kept`, or import an archive with --force --to NODE"});
    }
    const std::string_view obstacle =
        volume_.root["metadata"]["annotations"][api::kTransferObstacle].string(
            got ? status.root["obstacle"].string() : got.error().message);
    if (got && status.root["id"].string(state_.id) != state_.id) continue;  // of another transfer
    const std::string line = join(
        {api::phase_name(state_.phase), obstacle.empty() ? "" : ": ", printable(obstacle), "\n"});
    if (line != shown) {
      progress.erase();
      print_error(shown = line);
      poll.reset();
    }
    progress.show_bytes(static_cast<uint64_t>(status.root["receivedBytes"].integer()), 0);
  }
}

Result<> Transfer::cancel(std::string_view reason) {
  for (size_t attempt = 1;; ++attempt) {
    TRY(refresh());
    if (!state_.can_be_cancelled())
      return refused({"the claim has already switched to node ", state_.to});
    state_.fail(reason);
    Result<> recorded = api_.record(volume_.root, state_);
    if (recorded || !api_.should_retry(attempt)) return recorded;
  }
}

}  // namespace coracle::cli
