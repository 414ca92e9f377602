// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/standing_report.h"

#include "base/log.h"

namespace coracle::store {

StandingReport::StandingReport(const Replica& replica, FollowerTracker& followers)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      desk_(replica.desk),
      followers_(followers) {}

Standing StandingReport::standing() const {
  const raft::Machine& machine = raft_.machine();
  Standing standing;
  standing.self = parts_.identity.member;
  standing.leader = status_.stopped() || status_.is_removed() ? raft::kNobody : machine.leader();
  standing.term = machine.term();
  standing.leading = raft_.stance() == Stance::kLeading;
  standing.damaged = !status_.damage().empty();
  standing.commit = machine.log().committed();
  standing.applied = raft_.applied().index;
  standing.removed = status_.is_removed();
  standing.failed = status_.has_failed();
  standing.stalled = !status_.has_failed() && storage_.stalled();
  if (!raft_.leads()) return standing;
  for (const auto& [id, progress] : machine.tracker().progress)
    standing.members.push_back({id, progress.match(), followers_.hears(id)});
  return standing;
}

void StandingReport::tell_standing() {
  const Standing now = standing();
  const bool same = now.leader == told_.leader && now.term == told_.term &&
                    now.leading == told_.leading && now.removed == told_.removed &&
                    now.damaged == told_.damaged && now.failed == told_.failed &&
                    now.stalled == told_.stalled && !members_changed_ &&
                    status_.superseded_by() == reported_superseded_by_;
  if (same) return;
  if (now.stalled && !told_.stalled)
    LOG(kError, "store: the disk does not complete writes; this server is not ready");
  if (!now.stalled && told_.stalled && !now.failed) LOG(kInfo, "store: the disk responds again");
  if (now.leader != told_.leader || now.leading != told_.leading) {
    LOG(kInfo, "store: leader changed", kv("id", now.leader), kv("term", now.term),
        kv("here", now.leading ? "yes" : "no"));
  }
  if (now.leading) desk_.leader_is(now.self);  // not before it takes changes
  told_ = now;
  reported_superseded_by_ = status_.superseded_by();
  members_changed_ = false;
  desk_.standing.notify();
}

}  // namespace coracle::store
