// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/snapshot_keys.h"

#include <utility>

#include "base/bytes.h"
#include "pki/seal.h"
#include "store/disk/vault.h"

namespace coracle::store {
namespace {

constexpr std::string_view kKeysMagic = "CoracleK";
static_assert(kKeysMagic.size() + kSecretsKeysMax * pki::kSealKeyBytes <= kSnapshotChunkBytesMax);

class KeysAndRows final : public SnapshotSource {
 public:
  KeysAndRows(std::string_view keys, std::unique_ptr<SnapshotSource> rows)
      : first_chunk_(join({kKeysMagic, keys})),
        rows_(std::move(rows)) {}

  Result<bool> next(std::string& chunk) override {
    if (first_chunk_.empty()) return rows_->next(chunk);
    chunk = std::exchange(first_chunk_, {});
    return true;
  }

 private:
  std::string first_chunk_;
  std::unique_ptr<SnapshotSource> rows_;
};

}  // namespace

std::unique_ptr<SnapshotSource> prepend_keys(std::string_view keys,
                                             std::unique_ptr<SnapshotSource> rows) {
  return std::make_unique<KeysAndRows>(keys, std::move(rows));
}

std::optional<std::string_view> keys_in(std::string_view first_chunk) {
  if (!first_chunk.starts_with(kKeysMagic)) return std::nullopt;
  return first_chunk.substr(kKeysMagic.size());
}

}  // namespace coracle::store
