// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/secrets_encryption.h"

#include <utility>

#include "base/bytes.h"

namespace coracle::store {

SecretsEncryption::SecretsEncryption(const Replica& replica)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      proposer_(replica.proposer) {}

// As they are stored, from a key on; all of them if it is empty.
Result<Chunk> SecretsEncryption::stored_secrets(const std::string& after) {
  const std::string first = api::storage_prefix(api::kSecret);
  return View(storage_.state().memtable(), *parts_.reader, nullptr)
      .chunk(after.empty() ? first : after, prefix_end(first));
}

// Some Secrets tell whether the file of the keys belongs to this state.
Result<> SecretsEncryption::open_vault() {
  TRY(parts_.vault.load());
  const Chunk chunk = TRY(stored_secrets({}));
  for (const ViewRow& row : chunk.rows) {
    if (row.intact && !parts_.vault.can_open(row.text)) return parts_.vault.missing();
  }
  return {};
}

void SecretsEncryption::make_key() {
  if (raft_.applied().index < key_asked_) return;
  raft::Input input{.kind = raft::Input::Kind::kPropose};
  input.data = raft::Payload(parts_.vault.new_key());
  raft_.give(std::move(input));
  key_asked_ = raft_.machine().log().last_index();
  status_.schedule_turn();
}

void SecretsEncryption::add_key(std::string_view entry) {
  parts_.vault.add(entry);
  storage_.save_keys();
  storage_.flusher().flush_within({});
  seals_again_ = true;
}

// The leader writes again, as they are, the Secrets that an older key sealed or none: some a turn,
// round after round until it finds none.
void SecretsEncryption::seal_again() {
  if (!seals_again_ || raft_.stance() != Stance::kLeading || !proposer_.idle()) return;
  if (raft_.applied().index < raft_.machine().log().last_index()) return;
  const Result<Chunk> chunk = stored_secrets(sealed_to_);
  if (!chunk) {
    seals_again_ = false;
    return;
  }
  for (const ViewRow& row : chunk->rows) {
    const std::string_view text = row.object ? row.object->text() : std::string_view(row.text);
    if (!row.intact || parts_.vault.is_current(row.key, text)) continue;
    const Mutation same{Operation::kPut, row.version, row.key, text, {}};
    proposer_.take_foreign(raft::Payload(same.encode()));
    found_unsealed_ = true;
  }
  sealed_to_ = chunk->last ? std::string() : chunk->reached;
  if (chunk->last) seals_again_ = std::exchange(found_unsealed_, false);
  status_.schedule_turn();
}

}  // namespace coracle::store
