// SPDX-License-Identifier: GPL-2.0-or-later
// The names of backups in S3, and the decisions that need only names: which to delete, and which to
// restore. A series is the folder with the backups of the cluster state or of one claim.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace coracle::cluster {

inline constexpr std::string_view kStateSeries = "state/";
std::string claim_series(std::string_view ns, std::string_view claim);

// NUMBER-TIME-OWNER-KEY-RANDOM.backup. Only the number orders backups, so clocks cannot.
struct BackupName {
  uint64_t number = 0;  // one above all earlier ones of the series, whoever wrote them
  Wall time;            // of the S3 server, when the upload began
  uint64_t owner = 0;   // see backup_owner()
  uint32_t key = 0;     // the ID of the key in secrets.key
  uint32_t random = 0;  // Two attempts never share their parts.

  static std::optional<BackupName> parse(std::string_view text);
  std::string text() const;
  friend bool operator==(const BackupName&, const BackupName&) = default;
};

// A restored cluster has a new ID and a claim that is created again a new UID, so neither owns the
// backups of its predecessor.
uint64_t backup_owner(uint64_t cluster, std::string_view uid);

std::vector<BackupName> parse_backup_names(const std::vector<std::string>& names);  // skips others

// In the following, `backups` is sorted from the oldest to the newest.

// The owner's backups beyond the newest `retention`. The newest of each key is kept too, because
// the operator's copy of secrets.key may be older than a rotation.
std::vector<BackupName> expired_backups(std::span<const BackupName> backups,
                                        uint64_t owner,
                                        size_t retention);

struct BackupChoice {
  BackupName newest;
  std::vector<BackupName> others;  // the newest of each other owner that the keys decrypt
};
// The newest that one of `keys` decrypts. It is an error if its owner has a newer one. Messages put
// `series_url` before a name.
Result<BackupChoice> choose_backup(std::span<const BackupName> backups,
                                   std::span<const uint32_t> keys,
                                   std::string_view series_url);

}  // namespace coracle::cluster
