// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/raft_node.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "store/disk/damage.h"

namespace coracle::store {

RaftNode::RaftNode(StoreParts& parts, StoreStatus& status)
    : parts_(parts),
      status_(status),
      raft_log_(*parts.log) {}

Result<> RaftNode::open_core(const Applied& applied, Roster roster, uint64_t seed) {
  roster_ = std::move(roster);
  TRY(raft_log_.recover(applied));
  set_applied(applied.last);
  raft_log_.configured(roster_);
  constexpr uint64_t kMessageBytes = 256 * 1024;
  constexpr uint64_t kUncommittedBytes = 4 * 1024 * 1024;
  constexpr uint64_t kUncommittedLeast = 1024 * 1024;
  const Timing& timing = parts_.options.timing;
  raft::Options options;
  options.id = parts_.identity.member;
  options.election_ticks = timing.election_ticks;
  options.heartbeat_ticks = timing.heartbeat_ticks;
  options.applied = last_applied_.index;
  options.async_storage = true;
  options.message_bytes_max =
      parts_.options.message_bytes != 0 ? parts_.options.message_bytes : kMessageBytes;
  options.applying_bytes_max = 512 * 1024;
  options.uncommitted_bytes_max =
      std::clamp(parts_.log->bytes() / 3, kUncommittedLeast, kUncommittedBytes);
  options.window = {64, 1024 * 1024};
  options.check_quorum = true;
  options.pre_vote = true;
  options.count_late_votes = true;
  options.step_down_on_removal = true;
  options.seed = seed;
  core_ = TRY(raft::Core::open(options, raft_log_, nullptr));
  return {};
}

void RaftNode::set_applied(raft::EntryId entry) {
  ASSERT(entry.index >= last_applied_.index);
  last_applied_ = entry;
  raft_log_.applied(entry);
}

void RaftNode::restore(raft::EntryId snapshot, Roster roster) {
  roster_ = std::move(roster);
  raft_log_.jump(snapshot);
  set_applied(snapshot);
}

bool RaftNode::sole_voter() const {
  const raft::ConfState& now = roster_.configuration();
  return now.voters.size() == 1 && now.voters_outgoing.empty() &&
         now.voters.front() == parts_.identity.member;
}

bool RaftNode::alone() const {
  return sole_voter() && roster_.members().size() == 1;
}

Stance RaftNode::stance() const {
  if (status_.stopped()) return Stance::kWaiting;
  const raft::Machine& machine = core_->machine();
  if (!leads()) return machine.leader() != raft::kNobody ? Stance::kFollowing : Stance::kWaiting;
  return last_applied_.term == machine.term() ? Stance::kLeading : Stance::kWaiting;
}

void RaftNode::give(raft::Input input) {
  const raft::Input::Kind kind = input.kind;
  const raft::MessageType type = input.message.type;
  const raft::Term term = input.message.term;
  const Result<> given = core_->give(std::move(input));
  if (given || kind != raft::Input::Kind::kMessage) return;
  if (given.error().code != Code::kCorrupt) return;
  // One of two voters cannot be replaced, and need not be: the other has every committed entry. A
  // leader that hears nothing steps down, and forgets what was acknowledged.
  if (type == raft::MessageType::kHeartbeat && roster_.voters() == 2) {
    if (std::exchange(ignored_term_, term) != term)
      LOG(kWarn, "store: the log has lost entries; waiting for the next election to catch up");
    return;
  }
  LOG(kError, "store: Raft message rejected", kv("error", given.error().message));
  // Only a heartbeat names a commit index that was acknowledged here.
  if (type == raft::MessageType::kHeartbeat) give_up(given.error().message);
}

void RaftNode::respond(std::vector<raft::Message> responses) {
  for (raft::Message& message : responses) {
    if (message.to == parts_.identity.member) {
      give({.kind = raft::Input::Kind::kResponse, .message = std::move(message)});
    } else if (parts_.options.transport != nullptr) {
      parts_.options.transport->send(std::move(message));
    }
  }
}

void RaftNode::give_up(std::string_view why) {
  if (status_.has_failed()) return;
  LOG(kError, "store: damaged; this member stops serving", kv("error", why));
  const auto write = [&disk = parts_.disk, directory = parts_.options.directory,
                      reason = std::string(why)] { return condemn(directory, reason, disk); };
  if (!sole_voter())
    parts_.log_queue.submit(port::make_job(port::IfCancelled::kRun, write, [](const Result<>&) {}));
  status_.fail_as_damaged(why);
}

// A change of members becomes an empty entry: a recovery replaces the members anyway.
Result<std::vector<raft::Entry>> RaftNode::unapplied_entries() const {
  const raft::Index end = raft_log_.last_index() + 1;
  if (last_applied_.index + 1 >= end) return std::vector<raft::Entry>();
  std::vector<raft::Entry> entries =
      TRY(raft_log_.entries(last_applied_.index + 1, end, UINT64_MAX));
  // Entries of an older term are about to be overwritten by what was applied already.
  if (entries.front().term < last_applied_.term) entries.clear();
  for (raft::Entry& entry : entries) {
    if (entry.type != raft::EntryType::kNormal) entry = {entry.term, entry.index};
  }
  return entries;
}

}  // namespace coracle::store
