// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/entry_applier.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/tooth.h"

namespace coracle::store {

namespace {

// On the leader, each change also goes to all controllers in the turn that applies it. A follower
// has no such limit: it must keep up with the leader, or its reads time out.
constexpr size_t kEntriesPerTurn = 64;

}  // namespace

EntryApplier::EntryApplier(const Replica& replica,
                           FollowerTracker& followers,
                           MemberChanges& members,
                           SecretsEncryption& keys)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      proposer_(replica.proposer),
      desk_(replica.desk),
      followers_(followers),
      members_(members),
      keys_(keys) {}

void EntryApplier::add_committed(raft::Message message) {
  ASSERT(message.type == raft::MessageType::kStorageApply);
  applying_.push_back(std::move(message));
  apply_waiting();
}

bool EntryApplier::resume() {
  if (!std::exchange(resumes_applying_, false)) return false;
  apply_waiting();
  return true;
}

void EntryApplier::apply_waiting() {
  while (!applying_.empty() && !status_.stopped()) {
    const raft::Message& message = applying_.front();
    for (; applied_in_first_ < message.entries.size(); ++applied_in_first_) {
      if (applied_in_turn_ >= kEntriesPerTurn && !status_.is_closing()) {
        resumes_applying_ = true;
        return status_.schedule_turn();
      }
      if (!may_apply(message.entries[applied_in_first_])) return;
      if (!starting_ && raft_.leads()) ++applied_in_turn_;
      apply_entry(message.entries[applied_in_first_]);
      if (storage_.flusher().over()) storage_.flusher().consider();
    }
    std::vector<raft::Message> responses = message.responses;
    applying_.pop_front();
    applied_in_first_ = 0;
    storage_.flusher().consider();
    release_log();
    status_.schedule_turn();
    raft_.respond(std::move(responses));
  }
}

// A member that has used a configuration must know it after a restart, or it could win an election
// by votes that no longer count: a change is applied only when it is durable that it is committed.
// And memory is bounded: what the state job queue cannot keep up with waits.
bool EntryApplier::may_apply(const raft::Entry& entry) {
  if (storage_.flusher().must_wait() && !storage_.flusher().full()) return false;
  if (entry.type == raft::EntryType::kNormal || entry.index <= raft_.applied().index) return true;
  if (parts_.log->end().commit >= entry.index || bites(Tooth::kChangeBeforeSure)) return true;
  if (commit_asked_ < entry.index) storage_.appender()->push_commit(commit_asked_ = entry.index);
  return false;
}

void EntryApplier::apply_entry(const raft::Entry& entry) {
  if (entry.index <= raft_.applied().index) return;  // a snapshot was faster
  const bool new_term = entry.term > raft_.applied().term;
  raft_.set_applied({entry.term, entry.index});
  if (entry.type == raft::EntryType::kNormal) {
    apply_normal(entry);
  } else {
    storage_.state().skip(entry.index);
    members_.apply_change(entry);
  }
  if (new_term && !starting_) proposer_.new_term_applied(entry.term);
}

void EntryApplier::apply_normal(const raft::Entry& entry) {
  const std::optional<Mutation> mutation = Mutation::decode(entry.data.view());
  if (mutation) {
    entries_++;
    if (!parts_.vault.can_open(mutation->text))
      return raft_.give_up(parts_.vault.missing().message);
    Result<api::Change> outcome =
        storage_.state().apply(*mutation, entry.index, proposer_.object_for(mutation->origin));
    const bool refused = !outcome && (outcome.error().code == Code::kConflict ||
                                      outcome.error().code == Code::kAlreadyExists);
    if (!outcome && !refused) {
      LOG(kError, "store: cannot apply a log entry", kv("index", entry.index),
          kv("error", outcome.error().message));
    }
    return proposer_.applied(*mutation, entry.index, std::move(outcome));
  }
  storage_.state().skip(entry.index);
  if (entry.data.size() == 0) return;
  if (Vault::is_new_key(entry.data.view())) return keys_.add_key(entry.data.view());
  std::optional<Refusal> refusal = Refusal::decode(entry.data.view());
  if (!refusal) {
    LOG(kError, "store: unknown log entry type", kv("index", entry.index));
  } else if (refusal->origin.member == parts_.identity.member) {
    desk_.answer(refusal->origin.sequence, Error(refusal->error));
    proposer_.refused(std::move(*refusal));
  }
}

// Entries stay in memory for members that are about to need them, and in the log for those that a
// snapshot is on its way to: without what was written meanwhile they would need the next one.
void EntryApplier::release_log() {
  raft::Index match = UINT64_MAX;
  raft::Index kept = UINT64_MAX;
  if (raft_.leads()) {
    for (const auto& [id, progress] : raft_.machine().tracker().progress) {
      if (id == parts_.identity.member) continue;
      if (progress.recently_active) match = std::min(match, progress.match());
      const bool streams = progress.state() == raft::Progress::State::kReplicate;
      const raft::Index held = streams ? progress.match() : progress.next() - 1;
      if (followers_.hears(id) && held + 1 >= raft_.log().first_index())
        kept = std::min(kept, held);
    }
  }
  raft_.log().release(raft_.applied().index, match);
  parts_.log->keep_behind(storage_.flusher().full() ? UINT64_MAX : kept);
}

}  // namespace coracle::store
