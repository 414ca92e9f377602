// SPDX-License-Identifier: GPL-2.0-or-later
// All backups in a store that the given keys open: those in the repository of each key, and
// encrypted parts. All calls block.
#pragma once

#include <list>

#include "backup/api/backup.h"
#include "backup/repository/index.h"
#include "backup/repository/snapshot.h"
#include "store/disk/vault.h"

namespace coracle::backup {

class Catalog {
 public:
  // The repository of one key.
  struct Generation {
    Generation(const RepositoryContext& context, const RepositoryKey& its_key)
        : repository(context, its_key) {}

    Repository repository;
    size_t number = 0;
    uint32_t key = 0;
    bool exists = false;
    std::vector<Id> snapshots;  // sorted; also restic's own, and the damaged ones
    uint64_t last_number = 0;
    std::vector<Id> damaged_snapshots;
    std::optional<Index> index;  // for readers; the first one loads it
  };

  // The vault must have a key, and outlive this.
  Catalog(const RepositoryContext& context, const store::Vault& vault)
      : context_(context),
        vault_(vault) {}

  // `skipped` names repositories of former keys that are of no interest. `known` are the snapshots
  // of the
  // current one, unless they are to be listed.
  Result<> load(std::span<const std::string> skipped = {}, std::span<const Id> known = {});
  // The sizes of encrypted parts cost a request each, so they are listed on demand.
  Result<> load_parts(std::string_view series);
  Result<> load_all_parts();
  Result<bool> has_parts();
  bool has_locked_backups() const;  // that other keys open

  Generation& current() { return generations_.back(); }  // of the newest key
  std::list<Generation>& generations() { return generations_; }
  Generation& generation_of(const Backup& backup);
  const std::string& damage() const { return damage_; }  // a snapshot that cannot be read

  // By series, and then from the oldest to the newest.
  const std::vector<Backup>& backups() const { return backups_; }
  std::span<const Backup> series(std::string_view name) const;
  Result<Backup> find(std::string_view id_or_path) const;
  Result<Backup> find_default(
      std::string_view series);  // It refuses if a newer key has newer ones.

  Result<Backup> add(const Snapshot& snapshot);  // to the current repository
  Result<> remove(const Backup& backup);
  // Marks the damaged snapshots and index files that were met, so that the writer repairs them.
  void mark_damaged_files();
  // Notes in a former repository that a newer key has taken over.
  Result<> mark_superseded(Generation& generation);

  const RepositoryContext& context() const { return context_; }
  const store::Vault& vault() const { return vault_; }

 private:
  Result<> load_generation(Generation& generation, std::span<const Id> known);
  Backup take(Generation& generation, const Id& id, const Snapshot& snapshot);
  void sort_backups();

  const RepositoryContext& context_;
  const store::Vault& vault_;
  std::vector<std::string> folders_;  // of all repositories
  std::optional<bool> has_parts_;
  std::list<Generation> generations_;  // the oldest key first
  std::vector<Backup> backups_;
  std::vector<std::string> parts_series_;  // that were listed
  std::vector<Backup> locked_parts_;       // whose keys are missing
  std::string damage_;
};

}  // namespace coracle::backup
