// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/client_requests.h"

#include <algorithm>
#include <utility>

#include "base/tooth.h"
#include "store/unavailable.h"

namespace coracle::store {

namespace {

// After this long without a leader a read waits only briefly, so that requests do not pile up.
constexpr Duration kElectionMax = seconds(4);
constexpr Duration kShortReadWait = seconds(1);

Error disk_stalled() {
  return unavailable("the disk of this server does not respond");
}

Error disk_failed() {
  return unavailable("the disk failed: the store is read-only until it restarts", 10);
}

}  // namespace

ClientRequests::ClientRequests(const Replica& replica, StandingReport& report, uint64_t first_read)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      proposer_(replica.proposer),
      desk_(replica.desk),
      report_(report),
      reads_(first_read),
      lazy_timer_(parts_.clock.timer(*this)),
      leader_known_at_(parts_.clock.now()) {}

Handle ClientRequests::propose(Proposal proposal, OutcomeCallback done) {
  Result<> taken;
  if (report_.is_stalled()) taken = disk_stalled();
  if (status_.has_failed()) taken = disk_failed();
  if (status_.is_removed()) taken = status_.removal();
  if (status_.is_closing()) taken = fail(Code::kUnavailable, "the store is closing");
  Handle handle = done.handle();
  if (taken)
    proposer_.propose(std::move(proposal), std::move(done));
  else
    proposer_.refuse(std::move(done), std::move(taken).error());
  status_.schedule_turn();
  return handle;
}

// Free where nobody else can have acknowledged anything.
Handle ClientRequests::confirm(Callback<Result<>> done, const ReadOptions& options) {
  const raft::Index committed = raft_.machine().log().committed();
  if (raft_.sole_voter() &&
      (status_.has_failed() || (raft_.leads() && storage_.state().applied() >= committed)))
    return {};
  if (bites(Tooth::kStaleRead)) return {};
  Handle handle = done.handle();
  if (options.trust_leadership && raft_.stance() == Stance::kLeading) {
    if (storage_.state().delivered() >= committed || bites(Tooth::kAnswerWithoutReadIndex))
      return {};
    reads_.add_at(committed, std::move(done), parts_.clock.now(), options.deadline);
  } else {
    const Mono now = parts_.clock.now();
    std::optional<Mono> deadline = options.deadline;
    if (raft_.machine().leader() == raft::kNobody && now - leader_known_at_ >= kElectionMax)
      deadline = std::min(deadline.value_or(now + kShortReadWait), now + kShortReadWait);
    reads_.add(std::move(done), now, deadline);
  }
  status_.schedule_turn();
  return handle;
}

void ClientRequests::propose_batch() {
  const Stance now = raft_.stance();
  const std::optional<Mono> due = proposer_.due(now);
  if (!status_.is_closing() && due && *due > parts_.clock.now()) {
    if (!lazy_timer_->armed()) lazy_timer_->arm(*due);
    return;
  }
  lazy_timer_->disarm();
  const raft::Machine& machine = raft_.machine();
  proposer_.need_quorum(!raft_.sole_voter() && !bites(Tooth::kOldLeaderRefuses));
  std::vector<raft::Payload> batch = proposer_.form(now, machine.log().last_index() + 1,
                                                    machine.term(), machine.proposable_bytes());
  if (batch.empty()) return;
  raft::Input input{.kind = raft::Input::Kind::kPropose};
  input.data = std::move(batch.front());
  input.more.assign(std::make_move_iterator(batch.begin() + 1),
                    std::make_move_iterator(batch.end()));
  const Result<> given = raft_.core().give(std::move(input));
  if (!given) proposer_.not_proposed();
  if (!proposer_.idle()) status_.schedule_turn();
}

void ClientRequests::ask_reads() {
  if (raft_.machine().leader() == raft::kNobody) return;  // asked when there is one
  const std::optional<uint64_t> request = reads_.ask(parts_.clock.now());
  if (request) raft_.give({.kind = raft::Input::Kind::kRead, .request = *request});
}

void ClientRequests::release_reads() {
  reads_.applied(bites(Tooth::kReadBeforeApplied) ? UINT64_MAX : storage_.state().delivered());
  if (reads_.idle() || raft_.sole_voter()) return;
  if (status_.has_failed()) return reads_.end(disk_failed());
  if (report_.is_stalled()) reads_.end(disk_stalled());
}

void ClientRequests::deliver_answers() {
  proposer_.release_deferred(storage_.state().applied());
  proposer_.deliver_refusals();
  desk_.deliver();
  if (status_.is_removed()) {
    proposer_.end(status_.removal(), fail(Code::kTimeout, status_.removal().message));
    desk_.end(status_.removal());
    reads_.end(status_.removal());
  }
}

void ClientRequests::expire_requests(Mono now) {
  if (raft_.machine().leader() != raft::kNobody) leader_known_at_ = now;
  proposer_.expire(now, raft_.stance());
  reads_.expire(now);
  desk_.expire(now);
  if (report_.is_stalled() && !raft_.leads()) {
    proposer_.end(disk_stalled(), fail(Code::kTimeout,
                                       "the disk of this server does not respond: it is unknown "
                                       "whether the write was stored"));
  }
}

void ClientRequests::on_store_failed() {
  const Error unknown =
      fail(Code::kTimeout, "the disk failed: it is unknown whether the write was stored");
  proposer_.end(disk_failed(), unknown);
  desk_.end(unknown);
  if (!raft_.sole_voter()) reads_.end(disk_failed());
}

}  // namespace coracle::store
