// SPDX-License-Identifier: GPL-2.0-or-later
// One device through weeks of wrong clocks, and the vote. tests/sim/servers has whole clusters.
#include "cluster/time/cluster_time.h"

#include <gtest/gtest.h>

#include "base/log.h"
#include "port/sim/world.h"

namespace coracle::cluster {
namespace {

constexpr Duration days(int64_t count) {
  return minutes(count * 24 * 60);
}

class DeviceTime : public ::testing::Test {
 protected:
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    ASSERT_TRUE(disk.make_directories("/d"));
    clock.raise_floor(right() + days(-400));
  }
  Wall right() { return world.machine("reference").clock().wall(); }
  void boot(Wall wall) {
    time.reset();
    clock.set_wall(wall);
    time = std::make_unique<ClusterTime>("/d", clock, disk, *job_queue);
    time->start_as_agent();
    world.run_for(seconds(1));
  }
  void set_clock(Wall wall) {
    clock.set_wall(wall);
    world.run_for(seconds(6));
  }
  // Shorter stretches than a minute do not count.
  int64_t minutes_ahead() { return (clock.trusted() - right()).seconds() / 60; }

  port_sim::World world{7};
  port_sim::SimClock& clock = world.machine().clock();
  port::Disk& disk = world.machine().disk();
  std::unique_ptr<port::JobQueue> job_queue = world.machine().create_queue();
  std::unique_ptr<ClusterTime> time;
};

TEST_F(DeviceTime, AClockThatWasAheadIsForgottenWhenItIsCorrected) {
  boot(right());
  for (const Duration error : {minutes(90), days(20), days(730), days(50 * 365)}) {
    set_clock(right() + error);
    EXPECT_EQ(minutes_ahead(), error.seconds() / 60);
    set_clock(right());
    EXPECT_EQ(minutes_ahead(), 0) << "while running";
    boot({});
    EXPECT_EQ(minutes_ahead(), 0) << "and after a boot in 1970";
    boot(right() + error);
    world.run_for(minutes(11));
    boot(right());
    EXPECT_EQ(minutes_ahead(), 0) << "while off";
  }
}

TEST_F(DeviceTime, AFirstStartYearsAheadIsForgotten) {
  boot(right() + days(730));
  boot(right());
  EXPECT_EQ(minutes_ahead(), 0);
  set_clock(right() + days(-1));
  EXPECT_EQ(minutes_ahead(), 0) << "the floor is the corrected one";
}

TEST_F(DeviceTime, AFirstStartSlightlyAheadIsSlewedAway) {
  boot(right() + minutes(5));
  set_clock(right());
  EXPECT_EQ(minutes_ahead(), 4);
  EXPECT_NE(time->problem().find("until the clock has caught up"), std::string::npos);
  world.run_for(minutes(81));
  EXPECT_LT(time_between(clock.trusted(), right()), seconds(1));
  EXPECT_EQ(time->problem(), "");
}

TEST_F(DeviceTime, AClockThatGoesBackDoesNotTakeTheTimeAlong) {
  boot(right());
  for (const Duration error : {minutes(90), days(80), days(401), days(50 * 365)}) {
    set_clock(right() + error * -1);
    EXPECT_EQ(minutes_ahead(), 0);
    boot(right() + error * -1);
    EXPECT_EQ(minutes_ahead(), 0);
    EXPECT_NE(time->problem().find("`date -u -s"), std::string::npos);
    boot(right());
  }
}

TEST_F(DeviceTime, AStepForwardRaisesTheFloorAfterTwoWeeks) {
  boot({});
  set_clock(right());
  EXPECT_EQ(time->problem(), "") << "it has learned the date for the first time";
  world.run_for(days(14) + minutes(1));
  set_clock(right() + days(-10));
  EXPECT_EQ(minutes_ahead(), 0);
}

TEST_F(DeviceTime, ALongJumpIsNamed) {
  boot(right());
  set_clock(right() + days(730));
  EXPECT_TRUE(time->problem().starts_with("the clock jumped from 2023-"));
  set_clock(right());
  EXPECT_EQ(time->problem(), "");
}

TEST_F(DeviceTime, WhatHasExpiredIsStillExpiredAfterAPowerCut) {
  boot(right());
  const Wall end = right() + minutes(3);
  clock.note_expiry(end);
  world.run_for(minutes(3) + seconds(1));
  boot({});
  EXPECT_GT(clock.trusted(), end);
}

TEST_F(DeviceTime, AnIdleDeviceWritesNothing) {
  boot(right());
  const uint64_t operations = world.machine().disk().platter().operations();
  world.run_for(days(1));
  EXPECT_EQ(world.machine().disk().platter().operations(), operations);
}

TEST_F(DeviceTime, TheFileOfTheReleaseCountsOnlyWithoutAClock) {
  ASSERT_TRUE(disk.write_file("/d/time", rfc3339(right() + days(730)) + "\n", 0600));
  clock.set_wall({});
  EXPECT_GT(time_without_daemon("/d", clock, disk), right() + days(729));
  boot(right());
  EXPECT_EQ(minutes_ahead(), 0);
}

TEST_F(DeviceTime, ASavedTimeDecadesAheadGivesWayToTheFloor) {
  boot(right());
  set_clock(right() + days(50 * 365));
  boot({});
  EXPECT_EQ(minutes_ahead(), 0);
}

TEST_F(DeviceTime, ADamagedFileIsIgnored) {
  boot(right());
  time.reset();
  std::string text = *disk.read_file("/d/time");
  text[3] = '9';
  ASSERT_TRUE(disk.write_file("/d/time", text, 0600));
  boot({});
  EXPECT_EQ(clock.trusted(), clock.floor());
}

constexpr Wall kToday = unix_time(1'800'000'000);

std::optional<Wall> voted(std::vector<ClockReport> reports, size_t servers = 3) {
  return vote(reports, servers).time;
}

TEST(ClockVote, TwoClocksOutvoteOne) {
  const Wall wrong = kToday + days(730);
  EXPECT_EQ(voted({{wrong, wrong}, {kToday, wrong}, {kToday, std::nullopt}}), kToday);
  EXPECT_EQ(voted({{kToday + days(-9), kToday}, {kToday, kToday}, {kToday, kToday}}), kToday);
}

TEST(ClockVote, OfTwoClocksTheOneThatContinuesTheTimeWins) {
  EXPECT_EQ(voted({{kToday + days(2), std::nullopt}, {kToday, kToday}}), kToday);
  EXPECT_EQ(voted({{kToday + days(-2), kToday + days(-3)}, {kToday, kToday}}), kToday);
}

TEST(ClockVote, WithoutClocksTheLatestEstimateWins) {
  EXPECT_EQ(voted({{std::nullopt, kToday + minutes(-5)}, {std::nullopt, kToday}, {}}), kToday);
  EXPECT_EQ(voted({{}, {}}), std::nullopt);
}

TEST(ClockVote, OneClockAmongSeveralServersCountsOnlyNearTheEstimate) {
  const ClockReport unset{std::nullopt, kToday};
  EXPECT_EQ(voted({{kToday + days(30), kToday}, unset, unset}), kToday + days(30));
  EXPECT_EQ(voted({{kToday + days(730), kToday}, unset, unset}), kToday);
  EXPECT_EQ(voted({{kToday + days(730), kToday}}), kToday);
  EXPECT_EQ(voted({{kToday + days(730), kToday}}, 1), kToday + days(730));
}

TEST(ClockVote, ReportsOfAnyBytesAreSafe) {
  const auto report = ClockReport::decode(ClockReport{kToday, std::nullopt}.encode() + "later");
  ASSERT_TRUE(report);
  EXPECT_EQ(report->clock, kToday);
  EXPECT_EQ(report->estimate, std::nullopt);
  EXPECT_EQ(ClockReport::decode(std::string(16, '\xff'))->clock, std::nullopt);
  EXPECT_FALSE(ClockReport::decode("short"));
}

}  // namespace
}  // namespace coracle::cluster
