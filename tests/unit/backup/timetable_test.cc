// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/timetable.h"

#include <gtest/gtest.h>

#include "base/search.h"

namespace coracle::backup {
namespace {

constexpr Wall kStoreTime = unix_time(1'704'067'200);  // at midnight
constexpr Mono kStart = Mono() + minutes(5);
constexpr const char* kSeries = "claims/default/data";

struct TimetableTest : ::testing::Test {
  void schedule(std::string_view annotation) {
    json::Tree tree;
    tree.make_object()
        .object("metadata")
        .object("annotations")
        .set(kScheduleAnnotation, annotation);
    table.set_series({}, {{kSeries, "uid", claim_schedule(tree.root(), minutes(60))}});
  }
  void list_backup(Duration age, std::string_view uid = "uid") {
    const Backup newest{.series = kSeries,
                        .path = {},
                        .id = {},
                        .time = {kStoreTime.ns - age.ns},
                        .owner = backup_owner(1, uid)};
    table.set_backups({&newest, 1}, 1, kStoreTime, kStart);
  }
  int64_t minutes_until_due() const {
    return std::max(*table.next_due() - kStart, Duration()).seconds() / 60;
  }

  Timetable table;
};

TEST_F(TimetableTest, TheRepositorySaysWhenABackupIsDue) {
  schedule("");
  list_backup(minutes(20));
  EXPECT_EQ(minutes_until_due(), 40);
  schedule("6h");
  EXPECT_EQ(minutes_until_due(), 340);
  schedule("30 2 * * *");
  EXPECT_EQ(minutes_until_due(), 150);
}

TEST_F(TimetableTest, ABackupFromTheFutureOrOfAnEarlierClaimDoesNotCount) {
  schedule("");
  list_backup(minutes(-500));
  EXPECT_EQ(minutes_until_due(), 0);
  list_backup(minutes(20), "earlier");
  EXPECT_EQ(minutes_until_due(), 0);
}

TEST_F(TimetableTest, AFailureIsReportedAndACostlyOneWaitsLonger) {
  schedule("8h");
  list_backup(minutes(600));
  TaskResult failed{kSeries, fail(Code::kConflict, "the cause")};
  table.note_result(failed, kStart);
  EXPECT_EQ(table.problem(), "claim default/data: the cause");
  EXPECT_EQ(minutes_until_due(), 0);
  failed.was_costly = true;
  table.note_result(failed, kStart);
  EXPECT_EQ(minutes_until_due(), 60);
  table.retry_soon();
  EXPECT_EQ(minutes_until_due(), 0);
}

TEST_F(TimetableTest, ALabelThatLeadsToNoBackupIsReported) {
  for (const char* annotation : {"nightly", "0 0 30 2 *"}) {
    schedule(annotation);
    EXPECT_PRED2(contains, table.problem(), "invalid schedule");
  }
  schedule("0");
  EXPECT_PRED2(contains, table.problem(), "no backup and no schedule");
}

}  // namespace
}  // namespace coracle::backup
