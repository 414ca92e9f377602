// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle restore` and `coracle backup verify`. Both return their report for the operator.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "cluster/host.h"
#include "config/config.h"
#include "store/disk/vault.h"
#include "store/replication/membership.h"

namespace coracle::cluster {

// From --secrets-key or the data directory. If the latter has no key file, the vault is empty.
Result<store::Vault> load_backup_keys(Host host, const Config& config);
Result<> check_no_store(port::Disk& disk, const Config& config);

// The store is built in a directory of its own and renamed last, so that after an error or a power
// cut there is no store and the command can be repeated.
//
// It keeps the revocations of the data directory's revocations.json, and those of `revocations`,
// which are further texts of current_revocations(). With Config::rehearsal, the store stays a
// rehearsal.
Result<std::string> restore_cluster(Host host,
                                    const Config& config,
                                    const store::Member& self,
                                    const std::string& backup_path,
                                    std::span<const std::string> revocations = {});

struct VerifiedBackup {
  uint64_t objects = 0;
  uint64_t resource_version = 0;
  std::optional<Wall> created;     // older backups do not record it
  bool has_cluster_files = false;  // the CAs, the signing keys and the networks
  bool decrypted = false;          // false: `secrets_key` does not exist
  std::string secrets_key;
};

// Without a secrets.key only the checksums are verified, and the report says so.
Result<VerifiedBackup> inspect_backup(Host host,
                                      const Config& config,
                                      const std::string& backup_path);
Result<std::string> verify_backup(Host host, const Config& config, const std::string& backup_path);

}  // namespace coracle::cluster
