// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/peer_inbox.h"

#include <utility>

namespace coracle::store {

namespace {

constexpr size_t kEarlyMax = 256;  // more are dropped: who sent them waits in vain
constexpr size_t kEarlyBytesMax = 1024 * 1024;

bool from_leader(raft::MessageType type) {
  return type == raft::MessageType::kAppend || type == raft::MessageType::kHeartbeat ||
         type == raft::MessageType::kSnapshot;
}

// Answered by the leader alone: passing them on could go round in circles.
bool for_leader(raft::MessageType type) {
  return type == raft::MessageType::kPropose || type == raft::MessageType::kReadIndex ||
         type == raft::MessageType::kTransferLeader;
}

}  // namespace

PeerInbox::PeerInbox(const Replica& replica,
                     FollowerTracker& followers,
                     MemberChanges& members,
                     LeaderNotices& notices,
                     Snapshots& snapshots,
                     Ticker& ticker)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      proposer_(replica.proposer),
      followers_(followers),
      members_(members),
      notices_(notices),
      snapshots_(snapshots),
      ticker_(ticker),
      election_(replica) {}

void PeerInbox::on_message(raft::NodeId from, raft::Message message) {
  const bool of_another = message.from != from;
  if (status_.stopped() || status_.is_closing() || raft_.ignores(message.term)) return;
  if (of_another && message.type != raft::MessageType::kTransferLeader) return;
  if (message.type == raft::MessageType::kSnapshot) return;  // comes behind its stream
  if (for_leader(message.type) && raft_.stance() != Stance::kLeading)
    return keep_early(std::move(message));
  // The answer would wait behind this member's vote, and then cancel the election that it decides.
  const LogPoint& durable = parts_.log->end();
  const bool voting =
      durable.term != raft_.machine().term() || durable.vote != raft_.machine().vote();
  if (message.type == raft::MessageType::kPreVote && voting && storage_.waits_for_disk()) return;
  status_.schedule_turn();
  if (message.type == raft::MessageType::kPropose) return take_proposal(std::move(message));
  if (from_leader(message.type)) ticker_.on_leader_contact();
  if (raft_.leads()) followers_.on_contact(from);
  const raft::Machine& machine = raft_.machine();
  if (from_leader(message.type) && from == machine.leader() && message.term == machine.term())
    ticker_.defer_ticks();
  raft_.give({.kind = raft::Input::Kind::kMessage, .message = std::move(message)});
}

// Who has won an election is known to the others before it has committed anything itself.
void PeerInbox::keep_early(raft::Message message) {
  size_t bytes = 0;
  for (const raft::Entry& entry : message.entries)
    bytes += entry.data.size();
  if (!raft_.leads() || early_.size() >= kEarlyMax || early_bytes_ + bytes > kEarlyBytesMax) return;
  early_bytes_ += bytes;
  early_.push_back(std::move(message));
}

void PeerInbox::take_early() {
  if (early_.empty() || (raft_.leads() && raft_.stance() != Stance::kLeading)) return;
  early_bytes_ = 0;
  for (raft::Message& message : std::exchange(early_, {})) {
    const raft::NodeId from = message.from;
    if (raft_.leads()) on_message(from, std::move(message));
  }
}

void PeerInbox::take_proposal(raft::Message message) {
  for (raft::Entry& entry : message.entries) {
    if (entry.type == raft::EntryType::kNormal) {
      if (const auto word = Word::decode(entry.data.view())) {
        notices_.hear(message.from, *word);
        continue;
      }
      proposer_.take_foreign(std::move(entry.data));
      continue;
    }
    const Result<raft::ConfChange> change = raft::decode_conf_change(entry.data.view());
    if (!change) continue;
    std::optional<MemberRequest> request = MemberRequest::decode(change->context);
    if (request) members_.take_change(std::move(*request));
  }
}

void PeerInbox::on_unreachable(raft::NodeId member) {
  if (status_.stopped()) return;
  raft_.give({.kind = raft::Input::Kind::kUnreachable, .node = member});
  status_.schedule_turn();
}

}  // namespace coracle::store
