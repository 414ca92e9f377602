// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/backup.h"

#include <algorithm>

#include "archive/space_guard.h"

namespace coracle::backup {
namespace {

constexpr std::string_view kClaimsFolder = "claims/";
constexpr int64_t kSecondsPerDay = 86'400;

// It is about the size of an archive, which is all that encrypted parts reveal. An entry counts
// too, so that a claim with one tiny file is much larger than an empty one.
uint64_t weight_of(const Backup& backup) {
  constexpr uint64_t kEntryBytes = 2048;
  return backup.bytes + backup.entries * kEntryBytes;
}

// Which backups are more than twice as large as all later ones, the last with any data, or the last
// from a disk that is no longer mounted. The state may well shrink.
std::vector<bool> find_shrinking(std::span<const Backup> backups) {
  std::vector<bool> is_larger(backups.size());
  std::array<uint64_t, kMountDepthMax + 1> largest =
      {};  // of the later ones with at least that depth
  bool are_later_empty = true;
  for (size_t i = backups.size(); i-- > 0 && backups[i].series != kStateSeries;) {
    const Backup& backup = backups[i];
    const auto depth = static_cast<size_t>(backup.mount_depth);
    const bool is_last_with_data = are_later_empty && backup.is_in_repository() && backup.bytes > 0;
    is_larger[i] = i + 1 < backups.size() && !backup.may_shrink &&
                   (weight_of(backup) > 2 * largest[depth] || is_last_with_data);
    for (size_t each = 0; each <= depth; ++each)
      largest[each] = std::max(largest[each], weight_of(backup));
    are_later_empty = are_later_empty && backup.bytes == 0;
  }
  return is_larger;
}

// Keeps the newest backup of each of the last periods that have one.
class PeriodCounter {
 public:
  explicit PeriodCounter(size_t periods) : left_(periods) {}

  bool keeps(int64_t period) {
    if (left_ == 0 || std::exchange(last_, period) == period) return false;
    --left_;
    return true;
  }

 private:
  size_t left_;
  int64_t last_ = INT64_MIN;
};

}  // namespace

std::string claim_series(std::string_view ns, std::string_view claim) {
  return join({kClaimsFolder, ns, "/", claim});
}

bool is_series(std::string_view path) {
  return path == kStateSeries ||
         (path.starts_with(kClaimsFolder) && std::ranges::count(path, '/') == 2);
}

std::string series_title(std::string_view series) {
  if (!series.starts_with(kClaimsFolder)) return "the cluster state";
  return join({"claim ", series.substr(kClaimsFolder.size())});
}

uint64_t backup_owner(uint64_t cluster, std::string_view uid) {
  return get_u64(pki::sha256(join({std::to_string(cluster), "/", uid})).data());
}

const Backup* last_before_shrinking(std::span<const Backup> backups) {
  const std::vector<bool> is_larger = find_shrinking(backups);
  for (size_t i = backups.size(); i-- > 0;) {
    if (is_larger[i]) return &backups[i];
  }
  return nullptr;
}

std::string_view shrinking_cause(const Backup& later, const Backup& earlier) {
  return later.mount_depth < earlier.mount_depth ? "is not from the mounted disk of"
                                                 : "is much smaller than";
}

namespace {

std::vector<Backup> expired_in_order(std::span<const Backup> backups, const Retention& retention) {
  constexpr int64_t kDaysFromMonday = 3;  // of 1970-01-01
  std::vector<Backup> expired;
  if (retention.last == 0) return expired;
  const std::vector<bool> is_larger = find_shrinking(backups);
  PeriodCounter days(retention.daily);
  PeriodCounter weeks(retention.weekly);
  std::vector<uint32_t> keys;
  for (size_t i = backups.size(); i-- > 0;) {
    const Backup& backup = backups[i];
    const int64_t day = backup.time.seconds() / kSecondsPerDay;
    const bool is_daily = days.keeps(day);
    const bool is_weekly = weeks.keeps((day + kDaysFromMonday) / 7);
    const bool is_last_of_key = std::ranges::count(keys, backup.key) == 0;
    if (is_last_of_key) keys.push_back(backup.key);
    if (backups.size() - i > retention.last && !is_daily && !is_weekly && !is_last_of_key &&
        !is_larger[i])
      expired.push_back(backup);
  }
  return expired;
}

}  // namespace

// Only clocks put encrypted parts behind a backup in a repository, so that alone lets none expire.
std::vector<Backup> expired_backups(std::span<const Backup> backups, const Retention& retention) {
  std::vector<Backup> expired = expired_in_order(backups, retention);
  const auto is_parts = [](const Backup& each) { return !each.is_in_repository(); };
  if (std::ranges::is_partitioned(backups, is_parts)) return expired;
  std::vector<Backup> by_format;
  std::ranges::copy_if(backups, std::back_inserter(by_format), is_parts);
  std::ranges::remove_copy_if(backups, std::back_inserter(by_format), is_parts);
  by_format = expired_in_order(by_format, retention);
  std::erase_if(expired, [&](const Backup& each) {
    return std::ranges::count(by_format, each.id, &Backup::id) == 0;
  });
  return expired;
}

Result<Backup> default_backup(std::span<const Backup> backups) {
  const Backup& newest = backups.back();
  const Backup* doubt = last_before_shrinking(backups);
  std::string cause =
      doubt != nullptr ? join({shrinking_cause(newest, *doubt), " an earlier one"}) : "";
  for (size_t i = backups.size(); doubt == nullptr && i-- > 0;) {
    if (backups[i].is_in_repository() && !newest.is_in_repository())
      cause = "was written by release 0.2.0, and is the newest only if the clocks were right";
    else if (backups[i].owner != newest.owner && newest.series != kStateSeries)
      cause = "was taken after the claim or its cluster was created again";
    if (!cause.empty()) doubt = &backups[i];
  }
  if (doubt == nullptr) return newest;
  return fail(Code::kConflict,
              join({"the newest backup ", cause,
                    ", so it may lack the data; name by its ID either the newest, ",
                    describe(newest), ", or the earlier one, ", describe(*doubt)}));
}

std::string describe(const Backup& backup) {
  return join({backup.id, " of ", rfc3339(backup.time), " (", node::human_size(backup.bytes), ")"});
}

bool is_backup_id(std::string_view text) {
  return text.size() >= 8 && text.size() <= 64 &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace coracle::backup
