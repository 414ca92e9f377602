// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/server/backup_schedule.h"

#include <algorithm>

#include "base/bytes.h"
#include "cluster/settings/settings.h"
#include "cluster/tokens/bootstrap_token.h"
#include "store/backup/backup.h"

namespace coracle::control {

namespace {

constexpr std::string_view kSuffix = ".backup";
constexpr size_t kNumberDigits = 6;
constexpr size_t kTimeBytes = sizeof "20060102T150405Z" - 1;
// A server that restarts in a loop must not replace all its backups within seconds.
constexpr Duration kDelayMin = minutes(1);
constexpr Duration kDefaultDelayMin = minutes(30);  // A new cluster is still empty before that.
constexpr uint64_t kDefaultBytesPerSecond = 200;    // 17 MB a day
constexpr uint64_t kFreeBytesMax = uint64_t{1} << 30;

std::string mebibytes(uint64_t bytes) {
  return std::to_string((bytes + (1 << 20) - 1) >> 20) + " MiB";
}

Result<> check_interval(std::string_view option, std::string_view text) {
  if (text.empty() || text == cluster::kDefaultSetting || cluster::parse_ttl(text)) return {};
  return fail(Code::kBadRequest,
              join({option, ": invalid duration \"", text, "\": use 30m, 6h, 7d, or 0 for none"}));
}

}  // namespace

Result<> check_backup_options(const Config& config) {
  TRY(check_interval("backup-interval", config.backup_interval));
  return check_interval(cluster::kClusterBackupInterval, config.cluster_backup_interval);
}

std::optional<BackupSchedule> BackupSchedule::of(const Config& config,
                                                 const std::string& node_name,
                                                 std::string_view cluster_interval) {
  const std::string_view text =
      config.backup_interval.empty() ? cluster_interval : config.backup_interval;
  const bool is_default = text == cluster::kDefaultSetting;
  const Result<std::optional<Duration>> interval =
      is_default ? std::optional(cluster::kDefaultBackupInterval) : cluster::parse_ttl(text);
  if (!interval || !interval->has_value()) return std::nullopt;
  BackupSchedule schedule(config, node_name + "-", static_cast<size_t>(config.backup_retention));
  schedule.interval_ = interval->value_or(Duration());
  schedule.is_default_ = is_default;
  return schedule;
}

BackupSchedule BackupSchedule::after_revocations(const Config& config,
                                                 const std::string& node_name) {
  return {config, node_name + "_revocation-", 1};
}

// More than one, because firmware that falls back and is installed again causes another.
BackupSchedule BackupSchedule::before_upgrades(const Config& config, const std::string& node_name) {
  BackupSchedule series(config, node_name + "_upgrade-", 3);
  series.leaves_reserve_ = false;  // It cannot be made up for later.
  return series;
}

BackupSchedule::BackupSchedule(const Config& config, std::string prefix, size_t retention)
    : directory_(config.backup_dir.empty() ? config.data_dir + "/backups" : config.backup_dir),
      prefix_(std::move(prefix)),
      retention_(retention) {}

Result<std::vector<BackupSchedule::Entry>> BackupSchedule::list(port::Disk& disk,
                                                                std::string_view suffix) const {
  std::vector<Entry> entries;
  const std::vector<std::string> names = TRY(disk.list(directory_));
  for (const std::string& name : names) {
    if (!name.starts_with(prefix_)) continue;
    const auto parts = split(std::string_view(name).substr(prefix_.size()), '-');
    if (parts.size() != 2 || parts[1].size() != kTimeBytes + suffix.size()) continue;
    const std::optional<uint64_t> number = parse_unsigned(parts[0]);
    if (number && name.ends_with(suffix))
      entries.push_back({*number, join({directory_, "/", name})});
  }
  std::ranges::sort(entries, {}, &Entry::number);
  return entries;
}

std::optional<BackupSchedule::Written> BackupSchedule::newest(port::Disk& disk,
                                                              uint64_t cluster) const {
  const Result<std::vector<Entry>> backups = list(disk, kSuffix);
  if (!backups || backups->empty()) return std::nullopt;
  const std::string& path = backups->back().path;
  const Result<port::FileStat> stat = disk.stat(path);
  const Result<store::BackupFile> file = store::BackupFile::open(disk, path);
  if (!stat || !file || file->cluster() != cluster) return std::nullopt;
  return Written{path, stat->size, stat->modified};
}

Duration BackupSchedule::interval(uint64_t bytes) const {
  if (!is_default_) return interval_;
  return std::max(interval_, seconds(static_cast<int64_t>(bytes / kDefaultBytesPerSecond)));
}

Duration BackupSchedule::least_delay() const {
  return is_default_ ? kDefaultDelayMin : std::min(interval_, kDelayMin);
}

// A newest backup from the future says that a clock is or was wrong, so its age is unknown.
Duration BackupSchedule::first_delay(port::Disk& disk, Wall now) const {
  const Duration least = least_delay();
  const Result<std::vector<Entry>> backups = list(disk, kSuffix);
  if (!backups || backups->empty()) return least;
  const Result<port::FileStat> newest = disk.stat(backups->back().path);
  if (!newest || newest->modified > now) return least;
  return std::max(least, interval(newest->size) - (now - newest->modified));
}

Result<std::string> BackupSchedule::prepare(port::Disk& disk, Wall now, uint64_t bytes) const {
  TRY(disk.make_directories(directory_));
  const std::vector<Entry> partial = TRY(list(disk, join({kSuffix, kPartialSuffix})));
  for (const Entry& abandoned : partial)
    TRY(disk.remove(abandoned.path));
  const port::Space space = TRY(disk.space(directory_));
  const uint64_t needed =
      bytes + (leaves_reserve_ ? std::min(space.total / 10, kFreeBytesMax) : bytes);
  if (space.available < needed) {
    return fail(Code::kUnavailable,
                join({directory_, " has ", std::to_string(space.available >> 20),
                      " MiB free and a backup needs ", mebibytes(needed),
                      ": free space, or remove old backups"}));
  }
  const std::vector<Entry> backups = TRY(list(disk, kSuffix));
  std::string number = std::to_string(backups.empty() ? 1 : backups.back().number + 1);
  if (number.size() < kNumberDigits) number.insert(0, kNumberDigits - number.size(), '0');
  std::string time = rfc3339(now);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return join({directory_, "/", prefix_, number, "-", time, kSuffix});
}

Result<> BackupSchedule::prune(port::Disk& disk, uint64_t cluster) const {
  std::vector<Entry> backups = TRY(list(disk, kSuffix));
  std::erase_if(backups, [&](const Entry& entry) {
    if (const Result<port::FileStat> stat = disk.stat(entry.path); stat && stat->size == 0)
      return false;  // It holds nothing of any cluster.
    const Result<store::BackupFile> file = store::BackupFile::open(disk, entry.path);
    return !file || file->cluster() != cluster;
  });
  for (size_t i = 0; i + retention_ < backups.size(); ++i)
    TRY(disk.remove(backups[i].path));
  return {};
}

}  // namespace coracle::control
