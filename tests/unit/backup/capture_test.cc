// SPDX-License-Identifier: GPL-2.0-or-later
// One instant of a claim that is being written, seen through its export.
#include "base/search.h"
#include "tests/unit/backup/claim_fixture.h"

namespace coracle::backup {
namespace {

class CaptureTest : public ClaimFixture {
 protected:
  CaptureTest() {
    put("a/b/file", "one");
    put("a.txt", std::string(9000, 'x'));
    put("z", "last");
    EXPECT_TRUE((*disk.tree("/claim"))->make_symlink("/etc", "link"));
    EXPECT_TRUE((*disk.tree("/claim"))->set_owner("a", 3'000'000, 5));
  }
  // At any instant, the first and the last file of the claim hold the same number.
  void count() {
    const std::string number = std::to_string(1'000'000 + ++turn);
    put("a/b/file", number);
    put("z", number);
  }
  Result<> begin_export() {
    TRY(open_capture({}));
    return fix_instant();
  }
  Result<> unpack_text(std::string archive) {
    node::StringSource bytes(std::move(archive));
    return unpack(bytes);
  }

  int turn = 0;
};

TEST_F(CaptureTest, AQuietClaimComesBackWholeWithoutAFreeze) {
  ASSERT_TRUE(begin_export());
  ASSERT_TRUE(unpack_text(*read_archive(*capture)));
  EXPECT_EQ(tree_at("/copy"), tree_at("/claim"));
  EXPECT_EQ(writers.freezes, 0);
}

TEST_F(CaptureTest, WritesBeforeAndAfterTheFreezeDoNotTearTheArchive) {
  writers.of_pod = [this] { count(); };
  ASSERT_TRUE(begin_export());
  const std::string at_the_instant = tree_at("/claim");
  count();
  put("a.txt", "short");
  ASSERT_TRUE(disk.remove("/claim/link"));
  ASSERT_TRUE(unpack_text(*read_archive(*capture)));
  EXPECT_EQ(tree_at("/copy"), at_the_instant);
  EXPECT_EQ(writers.freezes, 1);
}

TEST_F(CaptureTest, AFreezeThatEndsEarlyFailsAndNamesTheCause) {
  writers.of_pod = [this] { count(); };
  writers.steps_in_time = 3;
  EXPECT_PRED2(contains, begin_export().error().message, "coracle.io/backup-freeze-limit");
  writers.steps_in_time = INT32_MAX;
  writers.is_thawed_early = true;
  EXPECT_PRED2(contains, begin_export().error().message, "has resumed");
}

TEST_F(CaptureTest, AWriterThatCannotBeFrozenFailsTheCapture) {
  writers.of_host = [this] { count(); };  // As with mmap, the simulated times and sizes stay.
  EXPECT_PRED2(contains, begin_export().error().message, "keeps changing");
  writers.of_pod = [] {};
  for (const Sharing each : {Sharing::kNobody, Sharing::kHost, Sharing::kNetwork}) {
    sharing = each;
    EXPECT_PRED2(contains, begin_export().error().message, "keeps changing");
  }
  writers.of_host = {};
  EXPECT_TRUE(begin_export());
}

TEST_F(CaptureTest, OnlyCoraclesOwnFilesAreLeftOut) {
  const std::string without = tree_at("/claim");
  put(".coracle/kept-0123456789ab/file", "replaced");
  ASSERT_TRUE(begin_export() && unpack_text(*read_archive(*capture)));
  EXPECT_EQ(tree_at("/copy"), without);
  put(".coracle/kept-settings", "of the application");
  ASSERT_TRUE(begin_export() && unpack_text(*read_archive(*capture)));
  EXPECT_EQ(*disk.list("/copy/.coracle"), std::vector<std::string>{"kept-settings"});
}

TEST_F(CaptureTest, TheLossOfTheDirectoryIsNoEmptyClaim) {
  ASSERT_TRUE(open_capture({}));
  ASSERT_TRUE(disk.rename("/claim", "/old") && disk.make_directories("/claim"));
  EXPECT_PRED2(contains, fix_instant().error().message, "unmounted");
}

TEST_F(CaptureTest, WithoutRoomForCopiesAChangedFileFailsTheExport) {
  put("z", noise(2 << 20));
  world.machine().disk().faults().capacity = 3 << 20;
  writers.of_pod = [] {};
  ASSERT_TRUE(begin_export());
  ASSERT_TRUE((*disk.open("/claim/z", port::OpenMode::kReadWrite))->write_at((2 << 20) - 9, "x"));
  EXPECT_PRED2(contains, read_archive(*capture).error().message, "z changed before it was sent");
}

TEST_F(CaptureTest, TimesOutsideTheRangeOfATarHeaderSurvive) {
  for (const Wall at : {unix_time(9'000'000'000), unix_time(-86'400), Wall{-500'000'000},
                        Wall{-1'250'000'000}, Wall{9'000'000'000'000'000'001}}) {
    ASSERT_TRUE((*disk.tree("/claim"))->set_modified("z", at));
    ASSERT_TRUE(begin_export() && unpack_text(*read_archive(*capture)));
    EXPECT_EQ(disk.stat("/copy/z")->modified.ns, at.ns);
  }
}

}  // namespace
}  // namespace coracle::backup
