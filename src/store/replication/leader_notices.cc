// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/leader_notices.h"

#include <utility>

namespace coracle::store {

namespace {

// A little less than the interval of a node's heartbeats, with which the check wakes up.
constexpr Duration kScrubEvery = seconds(9);
// A chunk has about 64 KiB, so a pass over the database takes at most about a day.
constexpr uint64_t kDatabaseBytesPerChunk = uint64_t{256} << 20;

}  // namespace

LeaderNotices::LeaderNotices(const Replica& replica,
                             FollowerTracker& followers,
                             SecretsEncryption& keys)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      proposer_(replica.proposer),
      desk_(replica.desk),
      followers_(followers),
      keys_(keys),
      next_scrub_(parts_.clock.now() + kScrubEvery) {}

// What gets lost on the way is said again before long.
bool LeaderNotices::tell_leader(const Word& word) {
  if (raft_.stance() == Stance::kLeading) {
    hear(parts_.identity.member, word);
    return true;
  }
  Transport* transport = parts_.options.transport;
  const raft::NodeId leader = raft_.machine().leader();
  if (raft_.stance() != Stance::kFollowing || transport == nullptr) return false;
  raft::Message message{
      .type = raft::MessageType::kPropose, .to = leader, .from = parts_.identity.member};
  message.entries.emplace_back().data = raft::Payload(word.encode());
  transport->send(std::move(message));
  return true;
}

// On the leader. A row that is damaged somewhere is written again as it is: every member replaces
// its own by it.
void LeaderNotices::hear(raft::NodeId from, const Word& word) {
  if (word.about == Word::About::kDiskFull) return followers_.on_disk_full(from);
  if (word.about == Word::About::kNodeAlive) return desk_.heartbeats.notify(word.name);
  if (word.about == Word::About::kNewKey) return keys_.make_key();
  const api::StoredName name = api::parse_storage_key(word.name);
  if (name.kind == nullptr) return;
  const Result<api::ObjectRef> object = storage_.state().find(*name.kind, name.ns, name.name);
  if (!object || !*object) return;
  const Mutation same{Operation::kPut, (*object)->version(), word.name, (*object)->text(), {}};
  proposer_.take_foreign(raft::Payload(same.encode()));
  status_.schedule_turn();
}

void LeaderNotices::report_full_disk() {
  if (storage_.flusher().full()) static_cast<void>(tell_leader({Word::About::kDiskFull, {}}));
}

// It has no timer of its own, and runs when the machine is awake anyway.
void LeaderNotices::check_database() {
  const Mono now = parts_.clock.now();
  if (now < next_scrub_ || status_.stopped() || storage_.state().comparing()) return;
  next_scrub_ = now + kScrubEvery;
  storage_.state().scrub(
      1 + static_cast<size_t>(storage_.flusher().bytes_used() / kDatabaseBytesPerChunk));
  report_damaged_rows();
}

void LeaderNotices::report_damaged_rows() {
  for (const std::string& key : storage_.state().take_damaged()) {
    static_cast<void>(tell_leader({Word::About::kRowDamaged, key}));
    desk_.damaged_rows.notify(key);
  }
}

bool LeaderNotices::vouch(std::string_view node) {
  is_maintenance_due_ = true;
  status_.schedule_turn();
  return tell_leader({Word::About::kNodeAlive, node});
}

// An idle store has no timer for this. It can take megabytes, so it is not a part of the request.
void LeaderNotices::maintain_after_heartbeat() {
  if (!std::exchange(is_maintenance_due_, false)) return;
  check_database();
  storage_.state().trim_history();
  report_damaged_rows();
}

Result<> LeaderNotices::renew_key() {
  if (parts_.vault.lacks_keys())
    return fail(Code::kConflict,
                "Secrets are not encrypted yet: all servers must be up and run this release");
  if (tell_leader({Word::About::kNewKey, {}})) return {};
  return fail(Code::kUnavailable, "there is no leader: no quorum of the servers is reachable");
}

}  // namespace coracle::store
