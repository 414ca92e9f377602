// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/proposer.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "base/tooth.h"
#include "store/disk/pack.h"
#include "store/replaceable.h"
#include "store/replication/heartbeat.h"
#include "store/stored_size.h"
#include "store/unavailable.h"
#include "store/write_effect.h"

namespace coracle::store {
namespace {

constexpr size_t kFormBytes = 256 * 1024;  // of entries at a time; a larger one goes alone
constexpr size_t kEntryOverhead = 1024;    // what an entry has beyond Pending::bytes(), at most
constexpr size_t kLogReserve = 512;        // for what raft itself must write
constexpr uint32_t kFullRetryAfter = 10;
constexpr Duration kLeaderWait = seconds(2);  // for a leader to be found
// For a proposal to be applied: while there is no leader, and behind several slow syncs.
constexpr Duration kLeaderlessOutcomeWait = seconds(4);
constexpr Duration kOutcomeWait = seconds(20);

Error full_error() {
  return unavailable("the disk is full: only deletions are accepted", kFullRetryAfter);
}

// Clients retry ten times before they show the message, so the interval is short.
Error limit_error(uint64_t bytes_max) {
  return unavailable(join({"the database is at its limit of ", std::to_string(bytes_max >> 20),
                           " MiB: delete objects, or raise the cluster setting max-store-size"}),
                     1);
}

Error too_large(std::string_view subject, size_t bytes_max) {
  return fail(Code::kTooLarge,
              join({subject, " larger than ", std::to_string(bytes_max), " bytes"}));
}

Error not_leader_error() {
  return fail(Code::kUnavailable, "write rejected: this server is no longer the leader");
}

Error stale_error() {
  return fail(Code::kConflict, "write rejected: the state changed after admission; try again");
}

Error unknown_outcome() {
  return fail(Code::kTimeout, "the leader changed: it is unknown whether the write was stored");
}

}  // namespace

void Proposer::propose(Proposal proposal, OutcomeCallback done) {
  if (queue_.full()) {
    Error error = fail(Code::kTooManyRequests, "too many pending writes");
    error.retry_after_s = 1;
    return refuse(std::move(done), std::move(error));
  }
  const bool lazy =
      proposal.background || is_lazy(*proposal.kind, proposal.ns, proposal.name, proposal.text);
  queue_.push({std::move(proposal), {}, std::move(done), parts_.clock.now(), lazy});
}

void Proposer::take_foreign(raft::Payload payload) {
  Proposal conditions;
  if (std::optional<Forwarded> forwarded = Forwarded::decode(payload.view())) {
    conditions.claims = std::move(forwarded->claims);
    conditions.contended = forwarded->contended;
    conditions.background = forwarded->background;
    payload = raft::Payload(forwarded->mutation);
  }
  const std::optional<Mutation> mutation = Mutation::decode(payload.view());
  if (!mutation || queue_.full()) return;  // its proposer will wait in vain, but not for ever
  const api::StoredName name = api::parse_storage_key(mutation->key);
  if (name.kind == nullptr) return;
  std::string text(has_heartbeats(*name.kind) ? mutation->text : "");  // it may be packed
  if (!parts_.state.vault().open(mutation->key, text)) return;
  const bool lazy = conditions.background || is_lazy(*name.kind, name.ns, name.name, text);
  queue_.push({std::move(conditions), std::move(payload), {}, parts_.clock.now(), lazy});
}

bool Proposer::is_lazy(const api::Kind& kind,
                       std::string_view ns,
                       std::string_view name,
                       std::string_view text) const {
  if (!has_heartbeats(kind)) return false;
  const Result<api::ObjectRef> before = parts_.state.find(kind, ns, name);
  return before && *before && is_heartbeat(**before, text);
}

void Proposer::refuse(OutcomeCallback done, Error error) {
  if (done.is_pending()) refusals_.emplace_back(std::move(done), std::move(error));
}

// A callback may propose or cancel.
void Proposer::deliver_refusals() {
  for (size_t i = 0; i < refusals_.size(); ++i) {
    refusals_[i].first.complete(std::move(refusals_[i].second));
  }
  refusals_.clear();
}

std::optional<Mono> Proposer::due(Stance stance) const {
  if (queue_.empty()) return std::nullopt;
  if (stance == Stance::kLeading) return queue_.due();
  return std::nullopt;
}

bool Proposer::has_room(const Pending& pending, Stance stance) const {
  if (sent_.size() >= limits::kProposalsMax) return false;
  if (stance != Stance::kLeading) return true;
  if (pending.bytes() > entry_bytes_max())
    return true;  // It is refused, and must not block others.
  const uint64_t waiting = parts_.appender->waiting_bytes();
  if (waiting > kFormBytes || (parts_.flusher.must_wait() && !parts_.flusher.full())) return false;
  const uint64_t needed = waiting + record_bytes(pending.bytes() + kEntryOverhead) + kLogReserve;
  return needed <= parts_.log.room() || parts_.flusher.full();
}

std::vector<raft::Payload> Proposer::form(Stance stance,
                                          raft::Index first_index,
                                          raft::Term term,
                                          uint64_t bytes_max) {
  std::vector<raft::Payload> batch;
  size_t bytes = 0;
  formed_from_ = next_.sequence;
  undo_.clear();
  if (stance == Stance::kLeading) ledger_.continue_at(term, first_index);
  while (stance != Stance::kWaiting && !queue_.empty() && bytes < kFormBytes) {
    if (!has_room(queue_.front(), stance)) break;
    if (bytes > 0 && bytes + queue_.front().bytes() + kEntryOverhead > parts_.log.room()) break;
    const uint64_t most = bytes + queue_.front().bytes() + kEntryOverhead * (batch.size() + 1);
    if (stance == Stance::kLeading && most > bytes_max) break;
    Pending pending = queue_.pop();
    if (waits_for_turn(pending)) continue;
    const raft::Index index = first_index + batch.size();
    if (pending.foreign.size() > 0) {
      if (stance == Stance::kLeading) batch.push_back(admit_foreign(pending, index));
      bytes += pending.bytes();
      continue;
    }
    bytes += pending.bytes();
    Result<Admitted> admitted = admit(pending.proposal, stance, {term, index});
    if (!admitted) {
      const Code code = admitted.error().code;
      const bool of_state = code == Code::kConflict || code == Code::kAlreadyExists;
      if (!of_state || !quorum_needed_ || stance != Stance::kLeading) {
        refuse_in_time(pending, std::move(admitted).error());
        continue;
      }
      admitted = Admitted{raft::Payload(Refusal{next_, std::move(admitted).error()}.encode()), {}};
    }
    sent_[next_.sequence++] = {std::move(pending.done), std::move(admitted->object), term,
                               parts_.clock.now(), pending.proposal.deadline};
    batch.push_back(std::move(admitted->payload));
  }
  return batch;
}

bool Proposer::waits_for_turn(Pending& pending) {
  if (turns_.empty()) return false;
  const Proposal& own = pending.proposal;
  if (pending.foreign.size() == 0)
    return turns_.delay(api::storage_key(*own.kind, own.ns, own.name), next_.member, pending);
  const std::optional<Mutation> mutation = Mutation::decode(pending.foreign.view());
  return turns_.delay(mutation->key, mutation->origin.member, pending);
}

// The proposer must be able to see what it was refused for.
void Proposer::refuse_in_time(Pending& pending, Error error) {
  const Proposal& proposal = pending.proposal;
  const auto planned = planned_.find(api::storage_key(*proposal.kind, proposal.ns, proposal.name));
  raft::Index cause = planned == planned_.end() ? 0 : planned->second.index;
  if (!quorum_needed_) cause = std::max(cause, ledger_.conflict(proposal.claims));
  if (cause <= parts_.state.applied()) return refuse(std::move(pending.done), std::move(error));
  deferred_.push_back({cause, std::move(pending.done), std::move(error)});
}

void Proposer::release_deferred(raft::Index applied) {
  for (; !deferred_.empty() && deferred_.front().index <= applied; deferred_.pop_front())
    refuse(std::move(deferred_.front().done), std::move(deferred_.front().error));
}

size_t Proposer::entry_bytes_max() const {
  return parts_.log.batch_bytes_max() - 2 * kRecordHeaderBytes - kEntryOverhead;
}

Result<> Proposer::check_room(const Mutation& mutation, size_t bytes) const {
  if (mutation.text.size() > kStoredBytesMax) return too_large("the object is", kStoredBytesMax);
  if (bytes > entry_bytes_max()) return too_large("the object and its key are", entry_bytes_max());
  if (parts_.flusher.stuck()) return full_error();
  const uint64_t needed =
      parts_.appender->waiting_bytes() + record_bytes(bytes + kEntryOverhead) + kLogReserve;
  if (parts_.flusher.full() && needed > parts_.log.room()) return full_error();
  if (!parts_.flusher.full() && !parts_.flusher.over_limit()) return {};
  const WriteEffect effect = effect_of(mutation, parts_.state);
  if (effect == WriteEffect::kDeletion) return {};
  if (parts_.flusher.full()) return full_error();
  if (effect == WriteEffect::kSmallUpdate) return {};
  return limit_error(parts_.flusher.bytes_max());
}

// On the leader: everything that decides whether the mutation becomes the entry at `index`.
Result<> Proposer::order(const Mutation& mutation, const Proposal& proposal, raft::Index index) {
  if (ledger_.conflict(proposal.claims) != 0) return stale_error();
  Result<> expected = check_expectation(mutation, index);
  if (!expected) {
    const bool lost_race = expected.error().code == Code::kConflict;
    if (lost_race && proposal.contended && quorum_needed_)
      turns_.reserve(mutation.key, mutation.origin.member, index);
    return expected;
  }
  ledger_.grant(mutation.key, proposal.claims, index);
  turns_.used(mutation.key, mutation.origin.member, queue_);
  return {};
}

// Against the state that there will be when everything planned has been applied.
Result<> Proposer::check_expectation(const Mutation& mutation, raft::Index index) {
  if (bites(Tooth::kUncheckedApply)) return {};
  const auto planned = planned_.find(mutation.key);
  const std::string key(mutation.key);
  uint64_t version = 0;
  bool lost = false;  // damaged where nobody else has it: it may be made anew, or deleted
  if (planned != planned_.end()) {
    version = planned->second.version;
  } else {
    const Result<uint64_t> stored = parts_.state.look_up(key);
    lost = !stored && stored.error().code == Code::kCorrupt && !quorum_needed_;
    if (!lost) version = TRY(stored);
    if (lost && mutation.operation == Operation::kPut) TRY(check_replaceable(parts_.state, key));
  }
  const bool pointless = mutation.operation == Operation::kDelete && version == 0 && !lost;
  if (version == mutation.expected && !pointless) {
    const bool fresh = planned == planned_.end();
    undo_.emplace_back(key, fresh ? std::nullopt : std::optional(planned->second));
    planned_[key] = {mutation.operation == Operation::kPut ? index : 0, index};
    return {};
  }
  if (planned == planned_.end()) parts_.state.forget_lookup(key);
  if (mutation.expected == 0 && !pointless)
    return fail(Code::kAlreadyExists, "the object already exists");
  if (pointless && mutation.expected == 0) return fail(Code::kConflict, "object not found");
  return fail(Code::kConflict,
              "the object has been modified; please apply your changes to the latest version");
}

Result<Proposer::Admitted> Proposer::admit(Proposal& proposal, Stance stance, raft::EntryId entry) {
  const raft::Index index = entry.index;
  if (proposal.for_leader && stance != Stance::kLeading) return not_leader_error();
  if (proposal.leader_term != 0 &&
      (stance != Stance::kLeading || proposal.leader_term != entry.term))
    return stale_error();
  const std::string key = api::storage_key(*proposal.kind, proposal.ns, proposal.name);
  TRY(check_room({proposal.operation, proposal.expected, key, proposal.text},
                 proposal.name.size() + proposal.text.size()));
  std::string stored = parts_.state.vault().seal(key, proposal.text);
  if (stored.empty()) stored = pack(proposal.text);
  const Mutation mutation{proposal.operation, proposal.expected, key,
                          stored.empty() ? std::string_view(proposal.text) : stored, next_};
  Admitted admitted;
  if (stance == Stance::kLeading) TRY(order(mutation, proposal, index));
  std::string encoded = mutation.encode();
  const bool conditional = !proposal.claims.empty() || proposal.contended || proposal.background;
  if (stance == Stance::kFollowing && conditional)
    encoded =
        Forwarded{std::move(proposal.claims), proposal.contended, encoded, proposal.background}
            .encode();
  admitted.payload = raft::Payload(encoded);
  if (proposal.operation == Operation::kDelete) return admitted;
  // Of a follower the index is not known yet: then the object only proves that it can be made.
  Result<api::ObjectRef> object = api::make_object(*proposal.kind, std::move(proposal.text), index);
  const bool named = object && (*object)->name() == proposal.name && (*object)->ns() == proposal.ns;
  if (named) {
    admitted.object = std::move(*object);
    return admitted;
  }
  if (stance == Stance::kLeading) undo_last();
  if (!object) return std::move(object).error();
  return fail(Code::kInternal, "the object's name differs from its key");
}

raft::Payload Proposer::admit_foreign(const Pending& pending, raft::Index index) {
  const raft::Payload& payload = pending.foreign;
  std::optional<Mutation> mutation = Mutation::decode(payload.view());
  ASSERT(mutation);
  Result<> allowed = check_room(*mutation, pending.bytes());
  if (allowed) allowed = order(*mutation, pending.proposal, index);
  if (!allowed)
    return raft::Payload(Refusal{mutation->origin, std::move(allowed).error()}.encode());
  const Vault& vault = parts_.state.vault();
  if (vault.is_current(mutation->key, mutation->text)) return payload;
  // Written again, or by who did not know the newest key yet.
  std::string text(mutation->text);
  if (!vault.open(mutation->key, text)) return payload;
  text = vault.seal(mutation->key, text);
  mutation->text = text;
  return raft::Payload(mutation->encode());
}

api::ObjectRef Proposer::object_for(const Origin& origin) const {
  if (origin.member != next_.member) return {};
  const auto sent = sent_.find(origin.sequence);
  return sent == sent_.end() ? api::ObjectRef() : sent->second.object;
}

OutcomeCallback Proposer::take_sent(const Origin& origin) {
  if (origin.member != next_.member) return {};
  const auto sent = sent_.find(origin.sequence);
  if (sent == sent_.end()) return {};
  return std::move(sent_.extract(sent).mapped().done);
}

void Proposer::applied(const Mutation& mutation, raft::Index index, Result<api::Change> outcome) {
  const auto planned = planned_.find(mutation.key);
  if (planned != planned_.end() && planned->second.index <= index) planned_.erase(planned);
  take_sent(mutation.origin).complete(std::move(outcome));
  release_deferred(index);
}

void Proposer::refused(Refusal refusal) {
  refuse(take_sent(refusal.origin), std::move(refusal.error));
}

void Proposer::lost_leadership() {
  planned_.clear();
  for (Deferred& deferred : std::exchange(deferred_, {}))
    refuse(std::move(deferred.done),
           unavailable("the leader changed before the write was proposed", 1));
  parts_.state.forget_lookups();
  turns_.end_all(queue_);
  const auto needs_leadership = [](const Pending& pending) {
    return pending.foreign.size() > 0 || pending.proposal.for_leader;
  };
  for (Pending& pending : queue_.take_if(needs_leadership))
    refuse(std::move(pending.done), not_leader_error());
}

void Proposer::new_term_applied(raft::Term term) {
  for (auto sent = sent_.begin(); sent != sent_.end();) {
    const auto next = std::next(sent);
    if (sent->second.term < term) {
      refuse(std::move(sent->second.done), unknown_outcome());
      sent_.erase(sent);
    }
    sent = next;
  }
}

void Proposer::reset() {
  lost_leadership();
  new_term_applied(UINT64_MAX);
}

void Proposer::undo_last() {
  if (undo_.empty()) return;
  auto& [key, before] = undo_.back();
  if (before) {
    planned_[key] = *before;
  } else {
    planned_.erase(key);
    parts_.state.forget_lookup(key);
  }
  undo_.pop_back();
}

// What was planned with it will not come. What is granted must be certain: whoever applies it may
// be unable to check it (state_machine.cc).
void Proposer::not_proposed() {
  while (!undo_.empty())
    undo_last();
  for (auto sent = sent_.lower_bound(formed_from_); sent != sent_.end(); sent = sent_.erase(sent))
    refuse(std::move(sent->second.done), unavailable("too many writes are uncommitted", 1));
}

void Proposer::expire(Mono now, Stance stance) {
  turns_.expire(now, parts_.state.applied(), queue_);
  const bool leaderless = stance == Stance::kWaiting;
  const auto overdue = [&](const Pending& pending) {
    const std::optional<Mono>& deadline = pending.proposal.deadline;
    return pending.arrived + (leaderless ? kLeaderWait : kOutcomeWait) <= now ||
           (deadline && *deadline <= now);
  };
  for (Pending& pending : queue_.take_if(overdue)) {
    refuse(std::move(pending.done),
           unavailable(leaderless ? "there is no leader: no quorum of the servers is reachable"
                                  : "the disk is too slow: the write was not attempted",
                       1));
  }
  const Duration wait = leaderless ? kLeaderlessOutcomeWait : kOutcomeWait;
  for (auto sent = sent_.begin(); sent != sent_.end();) {
    const auto next = std::next(sent);
    if (sent->second.at + wait <= now || (sent->second.deadline && *sent->second.deadline <= now)) {
      refuse(std::move(sent->second.done),
             fail(Code::kTimeout, "no quorum: it is unknown whether the write was stored"));
      sent_.erase(sent);
    }
    sent = next;
  }
}

void Proposer::end(const Error& queued, const Error& sent) {
  turns_.end_all(queue_);
  while (!queue_.empty())
    refuse(queue_.pop().done, Error(queued));
  for (Deferred& deferred : std::exchange(deferred_, {}))
    refuse(std::move(deferred.done), std::move(deferred.error));
  for (auto& [sequence, one] : sent_)
    refuse(std::move(one.done), Error(sent));
  sent_.clear();
}

}  // namespace coracle::store
