// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "backup/api/backup.h"

namespace coracle::backup {
namespace {

constexpr Wall kMonday = unix_time(1'704'067'200);  // 2024-01-01

// Their IDs count from 0.
std::vector<Backup> series_of(const std::vector<uint64_t>& sizes, Duration interval) {
  std::vector<Backup> backups;
  backups.reserve(sizes.size());
  for (const uint64_t bytes : sizes)
    backups.push_back({.series = "claims/default/data",
                       .path = {},
                       .id = std::to_string(backups.size()),
                       .time = kMonday + interval * std::ssize(backups),
                       .generation = 1,
                       .bytes = bytes,
                       .entries = 2});
  return backups;
}

std::string kept_ids(const std::vector<Backup>& backups, const Retention& retention) {
  const std::vector<Backup> expired = expired_backups(backups, retention);
  std::string ids;
  for (const Backup& backup : backups) {
    if (std::ranges::count(expired, backup.id, &Backup::id) == 0) ids += backup.id + " ";
  }
  return ids;
}

TEST(Retention, KeepsTheLastAndTheNewestOfEachDayAndWeek) {
  const std::vector<Backup> twice_a_day = series_of(std::vector<uint64_t>(48, 9), minutes(12 * 60));
  EXPECT_EQ(kept_ids(twice_a_day, {2, 0, 0}), "46 47 ");
  EXPECT_EQ(kept_ids(twice_a_day, {2, 3, 0}), "43 45 46 47 ");
  EXPECT_EQ(kept_ids(twice_a_day, {1, 0, 3}), "27 41 47 ");
  EXPECT_TRUE(expired_backups(twice_a_day, {0, 1, 1}).empty());
}

TEST(Retention, DaysWithoutABackupDoNotCount) {
  EXPECT_EQ(kept_ids(series_of({9, 9, 9, 9}, minutes(100 * 24 * 60)), {1, 3, 0}), "1 2 3 ");
}

TEST(Retention, KeepsTheLastBackupBeforeEachLoss) {
  EXPECT_EQ(kept_ids(series_of({900, 3, 0, 0, 0}, minutes(1)), {1, 0, 0}), "1 4 ");
  EXPECT_EQ(kept_ids(series_of({1 << 20, 400, 400, 0, 0}, minutes(1)), {1, 0, 0}), "0 2 4 ");
  EXPECT_EQ(kept_ids(series_of({1000, 0, 900, 900}, minutes(1)), {1, 0, 0}), "3 ");
}

TEST(Retention, NewDataInAnEmptyMountPointDisplaceNothing) {
  std::vector<Backup> backups = series_of({9000, 9000, 9000, 9000, 9000}, minutes(1));
  for (Backup& backup : backups)
    backup.mount_depth = &backup < &backups[2] ? 2 : 1;
  EXPECT_EQ(kept_ids(backups, {1, 0, 0}), "1 4 ");
  EXPECT_FALSE(default_backup(backups));
  backups[4].mount_depth = 2;
  EXPECT_EQ(kept_ids(backups, {1, 0, 0}), "4 ");
}

TEST(Retention, NoClockLetsOneFormatDisplaceTheOther) {
  std::vector<Backup> backups = series_of({9, 9, 9, 9}, minutes(1));
  backups[2].generation = backups[3].generation = 0;
  EXPECT_EQ(kept_ids(backups, {1, 0, 0}), "1 3 ");
  EXPECT_FALSE(default_backup(backups));
}

TEST(Retention, TheStateMayShrink) {
  std::vector<Backup> backups = series_of({1 << 20, 10, 10}, minutes(1));
  for (Backup& backup : backups)
    backup.series = kStateSeries;
  EXPECT_EQ(kept_ids(backups, {1, 0, 0}), "2 ");
  EXPECT_EQ(default_backup(backups)->id, "2");
}

}  // namespace
}  // namespace coracle::backup
