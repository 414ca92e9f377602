// SPDX-License-Identifier: GPL-2.0-or-later
// Keys for Secrets: when there is a new one, and who writes with it what is there already.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "store/replicated_store.h"

namespace coracle::store {

// As they are stored, from a key on; all of them if it is empty.
Result<Chunk> ReplicatedStore::stored_secrets(const std::string& after) {
  const std::string first = api::storage_prefix(api::kSecret);
  return View(state_.memtable(), *parts_.reader, nullptr)
      .chunk(after.empty() ? first : after, prefix_end(first));
}

// Some Secrets tell whether the file of the keys belongs to this state.
Result<> ReplicatedStore::open_vault() {
  vault_.serve(*this);
  TRY(vault_.load());
  const Chunk chunk = TRY(stored_secrets({}));
  for (const ViewRow& row : chunk.rows) {
    if (row.intact && !vault_.can_open(row.text)) return vault_.missing();
  }
  return {};
}

// Also those that are not connected now: what is in the log must be understood by all.
bool ReplicatedStore::all_speak(Dialect dialect) const {
  const auto& members = roster_.members();
  return std::ranges::all_of(members, [&](const Member& member) {
    return member.id == parts_.identity.member ||
           (parts_.options.transport != nullptr &&
            parts_.options.transport->dialect(member.id) >= dialect);
  });
}

void ReplicatedStore::make_key() {
  if (last_applied_.index < key_asked_) return;
  raft::Input input{.kind = raft::Input::Kind::kPropose};
  input.data = raft::Payload(vault_.new_key());
  give(std::move(input));
  key_asked_ = core_->machine().log().last_index();
  parts_.clock.at_turn_end(*this);
}

Result<> ReplicatedStore::renew_key() {
  if (vault_.lacks_keys())
    return fail(Code::kConflict,
                "Secrets are not encrypted yet: all servers must be up and run this release");
  if (tell_leader({Word::About::kNewKey, {}})) return {};
  return fail(Code::kUnavailable, "there is no leader: no quorum of the servers is reachable");
}

// The leader writes again, as they are, the Secrets that an older key sealed or none: some a turn,
// round after round until it finds none.
void ReplicatedStore::seal_again() {
  if (!seals_again_ || stance() != Stance::kLeading || !proposer_.idle()) return;
  if (last_applied_.index < core_->machine().log().last_index()) return;
  const Result<Chunk> chunk = stored_secrets(sealed_to_);
  if (!chunk) {
    seals_again_ = false;
    return;
  }
  for (const ViewRow& row : chunk->rows) {
    const std::string_view text = row.object ? row.object->text() : std::string_view(row.text);
    if (!row.intact || vault_.is_current(row.key, text)) continue;
    const Mutation same{Operation::kPut, row.version, row.key, text, {}};
    proposer_.take_foreign(raft::Payload(same.encode()));
    found_unsealed_ = true;
  }
  sealed_to_ = chunk->last ? std::string() : chunk->reached;
  if (chunk->last) seals_again_ = std::exchange(found_unsealed_, false);
  parts_.clock.at_turn_end(*this);
}

}  // namespace coracle::store
