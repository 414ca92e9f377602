// SPDX-License-Identifier: GPL-2.0-or-later
// The content of one backup as a stream. Every byte is authenticated. All calls block.
#pragma once

#include "backup/api/catalog.h"
#include "backup/repository/blob_reader.h"
#include "backup/repository/reader_lease.h"

namespace coracle::backup {

class BackupReader {
 public:
  BackupReader(Catalog& catalog, Backup backup) : catalog_(catalog), backup_(std::move(backup)) {}

  // Puts off retention until this is destroyed, if the repository can be written.
  void hold_retention();

  // A tar archive of a claim, or the backup file of the state. It must not outlive this.
  Result<std::unique_ptr<node::ByteSource>> open();
  Result<std::string> read_revocations();  // of a backup of the state; empty if it has none

  // After an error: notes a damaged pack in the repository, so that no later backup relies on it.
  void mark_damage();

 private:
  Result<std::unique_ptr<node::ByteSource>> open_content();
  Result<> load_index();
  Result<TreeReader*> find_node(std::string_view path, TreeNode& found);
  Result<std::unique_ptr<node::ByteSource>> open_file(std::string_view name);

  Catalog& catalog_;
  const Backup backup_;
  Index* index_ = nullptr;
  std::optional<ReaderLease> lease_;
  std::optional<BlobReader> blobs_;
};

}  // namespace coracle::backup
