// SPDX-License-Identifier: GPL-2.0-or-later
// One backup as commands and retention see it, and the decisions about a list of them.
#pragma once

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "backup/repository/id.h"
#include "base/result.h"
#include "base/time.h"

namespace coracle::backup {

// A series is the backups of the cluster state or of one claim. Its name is their path in restic.
inline constexpr std::string_view kStateSeries = "state";
std::string claim_series(std::string_view ns, std::string_view claim);
bool is_series(std::string_view path);
std::string series_title(std::string_view series);  // "the cluster state", "claim default/data"

// The files of a backup of the state.
inline constexpr std::string_view kStateFile = "state.backup";
inline constexpr std::string_view kRevocationsFile = "revocations";

// A restored cluster has a new ID, and a claim that is created again a new UID. So neither owns the
// backups of its predecessor.
uint64_t backup_owner(uint64_t cluster, std::string_view uid);

inline constexpr uint64_t kMountDepthMax = 31;

struct Backup {
  std::string series;
  std::string path;  // of its snapshot or its head, in the store
  std::string id;    // eight hexadecimal digits
  Wall time;
  uint64_t owner = 0;
  uint64_t cluster = 0;  // 0: unknown
  uint32_t key = 0;      // its ID in secrets.key
  // These order the backups, so that clocks cannot. The generation is 0 for encrypted parts, and
  // otherwise counts the keys from the oldest.
  size_t generation = 0;
  uint64_t number = 0;
  uint64_t bytes = 0;
  uint64_t entries = 0;
  Id snapshot = {};
  Id tree = {};
  uint64_t mount_depth = 0;  // of a `local` or hostPath volume; see api/mounts.h
  bool may_shrink = false;   // The operator has accepted that later ones are much smaller.

  bool is_in_repository() const { return generation > 0; }
};

// By series, the time of the newest backup that may shrink.
using AcceptedShrinks = std::map<std::string, Wall>;

struct Retention {
  size_t last = 0;  // 0: nothing is ever removed
  size_t daily = 0;
  size_t weekly = 0;

  friend bool operator==(const Retention&, const Retention&) = default;
};

// Of the backups that `is_wanted` accepts. They are sorted by series, and then from the oldest.
template <class IsWanted>
std::vector<Backup> newest_of_each_owner(std::span<const Backup> backups, IsWanted is_wanted) {
  std::vector<Backup> newest;
  size_t first_of_series = 0;
  for (const Backup& backup : backups) {
    if (!is_wanted(backup)) continue;
    if (!newest.empty() && newest.back().series != backup.series) first_of_series = newest.size();
    const std::span<Backup> of_series = std::span(newest).subspan(first_of_series);
    const auto known = std::ranges::find(of_series, backup.owner, &Backup::owner);
    (known == of_series.end() ? newest.emplace_back() : *known) = backup;
  }
  return newest;
}

// In the following, `backups` is one series from the oldest to the newest.

// The newest backup after which the claim seems to have lost its data, or null.
const Backup* last_before_shrinking(std::span<const Backup> backups);
std::string_view shrinking_cause(const Backup& later,
                                 const Backup& earlier);  // It stands between them.

// Of one owner's backups. Also kept are each one that is more than twice as large as all later
// ones, and the newest of each key, because the operator's copy of secrets.key may be older than a
// rotation.
std::vector<Backup> expired_backups(std::span<const Backup> backups, const Retention& retention);

// The newest. For a claim, it fails if that one may have been taken after the data were lost.
Result<Backup> default_backup(std::span<const Backup> backups);

std::string describe(const Backup& backup);  // "1a2b3c4d of 2027-01-04T12:00:00Z (125 MiB)"
bool is_backup_id(std::string_view text);

}  // namespace coracle::backup
