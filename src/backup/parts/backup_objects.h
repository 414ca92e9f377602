// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and removes backups in the format of encrypted parts (docs/formats.md). All calls block.
// `path` is that of the head object: the series and the name.
#pragma once

#include "backup/repository/object_store.h"
#include "store/disk/vault.h"

namespace coracle::backup {

// It returns only authenticated bytes, and reports the end only after the last one.
class PartsReader final : public node::ByteSource {
 public:
  explicit PartsReader(ObjectStore& store) : store_(store) {}

  Result<> open(std::string path, const store::Vault& vault);  // It reads only a few bytes.
  Result<size_t> read(char* out, size_t bytes) override;
  uint64_t size() const { return size_; }

 private:
  Result<> decrypt_record();
  Error damaged() const;

  ObjectStore& store_;
  std::string path_;
  std::string key_;
  std::string part_;
  std::string record_;
  uint64_t size_ = 0;
  uint64_t position_ = 0;
};

// The head goes first, so an interruption leaves only parts.
Result<> remove_parts_backup(ObjectStore& store, std::string_view path);
// Removes the parts of this owner's backups that have no head.
Result<> remove_headless_parts(ObjectStore& store, std::string_view series, uint64_t owner);

}  // namespace coracle::backup
