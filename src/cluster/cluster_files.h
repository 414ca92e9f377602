// SPDX-License-Identifier: GPL-2.0-or-later
// What a cluster needs beside its store: the CAs and signing keys in <data-dir>/pki, and its
// networks. A backup carries them as its encrypted attachment, in JSON.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "config/config.h"
#include "port/disk.h"
#include "store/backup/backup.h"
#include "store/disk/vault.h"

namespace coracle::cluster {

// Below the data directory: the keys that a restore found there and replaced by others.
inline constexpr const char* kReplacedKeysDirectory = "/pki.replaced";

struct ClusterFiles {
  std::map<std::string, std::string> pki;  // contents by file name
  ClusterNetworks networks;
  std::string sealing_secret;  // opens the keys for Secrets that are still in the log
};

// The caller adds the sealing secret.
Result<ClusterFiles> read_cluster_files(port::Disk& disk, const Config& config);
std::string encode(const ClusterFiles& files);
Result<ClusterFiles> decode_cluster_files(std::string_view text);

// Keeps the former keys if they can be read: old backups may need them.
Result<> replace_secrets_keys(port::Disk& disk, const std::string& data_dir, std::string_view keys);

// Both can be repeated after a power cut. True: something was moved to kReplacedKeysDirectory.
Result<bool> install_cluster_files(port::Disk& disk,
                                   const std::string& data_dir,
                                   const ClusterFiles& files);
Result<bool> install_key_file(port::Disk& disk,
                              const std::string& data_dir,
                              const std::string& name,
                              std::string_view contents);

// The store's backup with these files. Without a key that could encrypt them, they are left out.
Result<std::unique_ptr<store::SnapshotSource>> open_backup(store::Store& store,
                                                           const store::Vault& vault,
                                                           Result<ClusterFiles> files);

}  // namespace coracle::cluster
