// SPDX-License-Identifier: GPL-2.0-or-later
// A place of backups as a command opens it: the cluster's own, or the one that an operand names.
// Calls block, and need no running loop.
#pragma once

#include "backup/api/backup_reader.h"
#include "backup/api/target.h"
#include "config/config.h"
#include "port/linux/machine.h"

namespace coracle::cli {

bool is_s3_url(std::string_view text);

// s3://BUCKET/FOLDER or a directory, either of which may go on to name a repository or one backup.
bool is_backup_location(port::Disk& disk, const std::string& text);

bool names_backup_of_cluster(std::string_view operand);  // an ID, or "latest"

// As the daemon of this server knows it.
Result<backup::Target> cluster_target(port_linux::Machine& machine, const Config& config);

class BackupSource {
 public:
  enum class Cache : uint8_t { kUse, kBypass };

  // A URL is opened with the cluster's credentials, unless the options give others.
  static Result<std::unique_ptr<BackupSource>> open(port_linux::Machine& machine,
                                                    const Config& config,
                                                    const std::string& location);
  static Result<std::unique_ptr<BackupSource>> open(port_linux::Machine& machine,
                                                    const Config& config,
                                                    const backup::Target& target,
                                                    Cache cache);

  backup::Catalog& catalog() { return *catalog_; }
  std::string url_of(const backup::Backup& backup) const { return store_->url_of(backup.path); }

  // The backup with this ID, or else the one that the location names, or else the series' default.
  Result<backup::Backup> choose(std::string_view id, std::string_view series);

 private:
  std::unique_ptr<port::InterruptibleQueue>
      queue_;  // Its sockets are used on the command's thread.
  store::Vault vault_;
  std::unique_ptr<backup::ObjectStore> store_;
  std::optional<backup::RepositoryContext> context_;
  std::optional<backup::Catalog> catalog_;
  std::string named_;
};

}  // namespace coracle::cli
