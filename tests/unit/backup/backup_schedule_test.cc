// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/server/backup_schedule.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::control {
namespace {

Config hourly_backups() {
  Config config;
  config.backup_interval = "1h";
  config.backup_dir = "/b";
  config.backup_retention = 2;
  return config;
}

struct BackupScheduleTest : ::testing::Test {
  std::string write_backup(Wall time, std::string_view contents = "") {
    std::string path = *schedule.prepare(disk, time, 0);
    EXPECT_TRUE(disk.write_file(path, contents, 0600));
    return path;
  }

  port_sim::World world{1};
  port::Disk& disk = world.machine().disk();
  const Wall now = world.machine().clock().wall();
  const BackupSchedule schedule = BackupSchedule::of(hourly_backups(), "gw1").value();
};

TEST_F(BackupScheduleTest, OnlyTheDefaultOfANewClusterGrowsWithTheBackup) {
  Config config;
  EXPECT_FALSE(BackupSchedule::of(config, "gw1", ""));
  const BackupSchedule by_default = BackupSchedule::of(config, "gw1", "default").value();
  EXPECT_EQ(by_default.interval(1'000'000), minutes(12 * 60));
  EXPECT_EQ(by_default.interval(172'800'000), minutes(10 * 24 * 60));
  EXPECT_EQ(schedule.interval(172'800'000), minutes(60));
  config.backup_interval = "0";
  EXPECT_FALSE(BackupSchedule::of(config, "gw1", "default"));
}

TEST_F(BackupScheduleTest, RetentionGoesByNumberAndSparesWhatItCannotRead) {
  const std::string unreadable = write_backup(now, "of another program");
  const std::string oldest = write_backup(now);
  const std::string middle = write_backup(now);
  const std::string newest = write_backup(Wall{});
  EXPECT_EQ(newest, "/b/gw1-000004-19700101T000000Z.backup");
  const std::string of_another_server = "/b/gw1-2-000001-19700101T000000Z.backup";
  ASSERT_TRUE(disk.write_file(of_another_server, "", 0600));
  ASSERT_TRUE(schedule.prune(disk, 1));
  EXPECT_FALSE(disk.stat(oldest));
  for (const std::string& kept : {unreadable, middle, newest, of_another_server})
    EXPECT_TRUE(disk.stat(kept)) << kept;
}

TEST_F(BackupScheduleTest, ARestartKeepsTheIntervalUnlessTheClockWentBack) {
  EXPECT_EQ(schedule.first_delay(disk, now), minutes(1));
  const Wall written = disk.stat(write_backup(now))->modified;
  EXPECT_EQ(schedule.first_delay(disk, written + minutes(20)), minutes(40));
  EXPECT_EQ(schedule.first_delay(disk, written + minutes(90)), minutes(1));
  EXPECT_EQ(schedule.first_delay(disk, written + minutes(-20)), minutes(1));
}

TEST_F(BackupScheduleTest, ABackupLeavesATenthOfTheDiskAndReplacesAnAbandonedOne) {
  world.machine().disk().faults().capacity = 1'000'000;
  ASSERT_TRUE(disk.write_file(write_backup(now) + kPartialSuffix, std::string(500'000, 'x'), 0600));
  EXPECT_TRUE(schedule.prepare(disk, now, 850'000));
  EXPECT_FALSE(schedule.prepare(disk, now, 950'000));
}

}  // namespace
}  // namespace coracle::control
