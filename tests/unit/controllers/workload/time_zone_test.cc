// SPDX-License-Identifier: GPL-2.0-or-later
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

#include "api/cron.h"
#include "controllers/workload/index_set.h"

namespace coracle::controllers {
namespace {

Wall at(const char* text) {
  return parse_rfc3339(text).value();
}

class ZoneFiles : public ::testing::Test {
 protected:
  TimeZone read(const std::string& name) {
    std::ifstream in("/usr/share/zoneinfo/" + name, std::ios::binary);
    const std::string text(std::istreambuf_iterator<char>(in), {});
    Result<TimeZone> zone = TimeZone::parse(text);
    known_ = zone.has_value();
    return known_ ? std::move(zone).value() : TimeZone();
  }
  bool known_ = false;
};

TEST_F(ZoneFiles, KnowSummerTimeNowAndInTheFarFuture) {
  const TimeZone berlin = read("Europe/Berlin");
  if (!known_) GTEST_SKIP() << "skipped: no time zones on this machine";
  EXPECT_EQ(berlin.offset_at(at("2026-01-15T12:00:00Z").seconds()), 3600);
  EXPECT_EQ(berlin.offset_at(at("2026-07-15T12:00:00Z").seconds()), 7200);
  EXPECT_EQ(berlin.offset_at(at("2080-01-15T12:00:00Z").seconds()), 3600);
  EXPECT_EQ(berlin.offset_at(at("2080-07-15T12:00:00Z").seconds()), 7200);
  EXPECT_EQ(berlin.offset_at(at("1850-01-01T00:00:00Z").seconds()), 3208);
  const TimeZone sydney = read("Australia/Sydney");
  EXPECT_EQ(sydney.offset_at(at("2080-01-15T12:00:00Z").seconds()), 39'600);
  EXPECT_EQ(sydney.offset_at(at("2080-07-15T12:00:00Z").seconds()), 36'000);
}

std::string next_times(const TimeZone& zone, const char* schedule, const char* from, int count) {
  std::string times;
  std::optional<Wall> time = at(from);
  while (count-- > 0 && (time = api::CronSchedule::parse(schedule)->next(zone, *time)))
    times += (times.empty() ? "" : " ") + rfc3339(*time).substr(5, 11);
  return times;
}

TEST(CronSchedule, AHugeStepSelectsOnlyTheFirstValue) {
  EXPECT_EQ(next_times(TimeZone(), "5/18446744073709551615 * * * *", "2030-01-01T00:00:00Z", 2),
            "01-01T00:05 01-01T01:05");
}

TEST_F(ZoneFiles, SchedulesSkipAndRepeatHoursAsTheClocksDo) {
  const TimeZone berlin = read("Europe/Berlin");
  if (!known_) GTEST_SKIP() << "skipped: no time zones on this machine";
  EXPECT_EQ(next_times(berlin, "30 2 * * *", "2026-03-27T12:00:00Z", 2), "03-28T01:30 03-30T00:30");
  EXPECT_EQ(next_times(berlin, "30 2 * * *", "2026-10-24T12:00:00Z", 3),
            "10-25T00:30 10-25T01:30 10-26T01:30");
  EXPECT_EQ(next_times(berlin, "*/15 * * * *", "2026-10-25T00:40:00Z", 3),
            "10-25T00:45 10-25T01:00 10-25T01:15");
  EXPECT_EQ(next_times(berlin, "@every 1h", "2026-10-25T00:30:00Z", 2), "10-25T01:30 10-25T02:30");
}

// The judge looks at every quarter of an hour. 2080 lies beyond the transitions that the files
// list.
TEST_F(ZoneFiles, SchedulesFollowTheLocalClockForAYear) {
  for (const char* name :
       {"Europe/Berlin", "America/Havana", "Australia/Lord_Howe", "Asia/Kolkata"}) {
    const TimeZone zone = read(name);
    if (!known_) GTEST_SKIP() << "skipped: no time zones on this machine";
    const api::CronSchedule schedule = *api::CronSchedule::parse("0,45 0-2 * * *");
    for (const Wall from : {at("2026-01-01T00:00:00Z"), at("2080-01-01T00:00:00Z")}) {
      Wall last = from;
      for (Wall time = from + minutes(15); time < from + minutes(366 * 1440);
           time = time + minutes(15)) {
        const int64_t local = (time.seconds() + zone.offset_at(time.seconds())) % 86'400 / 60;
        if (local >= 180 || (local % 60 != 0 && local % 60 != 45)) continue;
        ASSERT_EQ(schedule.next(zone, last), time) << name << " " << rfc3339(time);
        last = time;
      }
    }
  }
}

TEST(TimeZone, RefusesWhatIsNoZone) {
  EXPECT_FALSE(TimeZone::parse(""));
  EXPECT_FALSE(TimeZone::parse("TZif2"));
  EXPECT_FALSE(TimeZone::parse("TZif2" + std::string(60, '\xff')));
  std::string empty = "TZif2" + std::string(39, '\0');
  EXPECT_FALSE(TimeZone::parse(empty + empty));
}

TEST(IndexSet, KeepsRangesApartAndJoinsThem) {
  IndexSet set("1,3-5,9-7,4,x,20-30", 25);
  EXPECT_EQ(set.text(), "1,3-5,20-24");
  EXPECT_EQ(set.size(), 9);
  set.add(2);
  EXPECT_EQ(set.text(), "1-5,20-24");
  set.add(0);
  set.add(19);
  set.add(7);
  EXPECT_EQ(set.text(), "0-5,7,19-24");
  EXPECT_TRUE(set.contains(7));
  EXPECT_FALSE(set.contains(6));
}

}  // namespace
}  // namespace coracle::controllers
