// SPDX-License-Identifier: GPL-2.0-or-later
// Backup files. Store::backup() produces one, and BackupFile reads it.
//
// Head: "CoracleB", u32 format, u32 crc of the rest of the head, u64 index, u64 term, u64 cluster.
// Format 2 continues with sections: u32 crc of the rest, u32 type, u32 bytes, contents. Types: 1
// u64 time and the roster, 2 a log entry after `index` (u64 term, u64 index, payload), 3 the
// attachment, 0 the end of the sections. Both formats end with the rows (row_stream.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "port/disk.h"
#include "store/backup/reset.h"
#include "store/disk/database.h"
#include "store/disk/vault.h"
#include "store/replication/transport.h"

namespace coracle::store {

// What a backup holds before its rows.
struct BackupHead {
  Wall created;
  uint64_t cluster = 0;
  raft::EntryId applied;
  std::string roster;
  std::vector<raft::Entry> unapplied;
};
std::unique_ptr<SnapshotSource> make_backup(const BackupHead& head,
                                            std::unique_ptr<SnapshotSource> rows);

// The same backup with an attachment: bytes that the store does not interpret, encrypted with the
// vault's newest key. The vault must have a key.
std::unique_ptr<SnapshotSource> with_attachment(std::unique_ptr<SnapshotSource> backup,
                                                std::string_view attachment,
                                                const Vault& vault);

class BackupFile {
 public:
  // Reads and checks everything before the rows.
  static Result<BackupFile> open(port::Disk& disk, const std::string& path);

  uint64_t last_version() const { return entries_.empty() ? at_.index : entries_.back().index; }
  std::optional<Wall> created() const { return created_; }  // unknown in format 1
  uint64_t cluster() const { return cluster_; }
  bool has_attachment() const { return !attachment_.empty(); }
  Result<std::string> attachment(const Vault& vault) const;

  // Reads all rows and returns their number. With a vault, each one is also decrypted.
  Result<uint64_t> verify(const Vault* vault);

  // Makes a store of one voter in an empty directory, which is empty again after an error.
  // Its versions start far above those of the backup, so that none of a later write is used again.
  Result<RecoveryReport> restore(const StoreOptions& options,
                                 Vault& vault,
                                 port::Disk& disk,
                                 RecoveryOptions recovery);
  bool lacked_key() const { return lacked_key_; }  // why restore() failed

 private:
  BackupFile() = default;
  Result<std::string> read(size_t bytes);
  Result<bool> read_section();
  Result<> load_rows(const std::string& path, const Vault& vault, port::Disk& disk);

  std::unique_ptr<port::File> file_;
  uint64_t offset_ = 0;  // after open(), that of the rows
  raft::EntryId at_;
  uint64_t cluster_ = 0;
  std::optional<Wall> created_;
  std::vector<Member> members_;
  std::vector<raft::Entry> entries_;
  std::string attachment_;
  bool lacked_key_ = false;
};

}  // namespace coracle::store
