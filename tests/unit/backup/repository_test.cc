// SPDX-License-Identifier: GPL-2.0-or-later
// What rounds leave in a bucket, also when the link, the bucket or the node fails. The real restic
// judges the format in tests/cluster.
#include "backup/repository/reader_lease.h"
#include "tests/unit/backup/round_fixture.h"

namespace coracle::backup {
namespace {

constexpr size_t kChunk = 64 * 1024;
constexpr Duration kDay = minutes(24 * 60);

using RepositoryTest = RoundFixture;

TEST_F(RepositoryTest, SizesAroundChunksAndPacksComeBackWhole) {
  for (const size_t size : {size_t{0}, size_t{1}, kChunk - 1, kChunk, 16 * kChunk + 1}) {
    const std::string content = noise(size);
    put("sizes/" + std::to_string(size), content);
    ASSERT_TRUE(back_up_claim() && back_up(content));
    EXPECT_EQ(read_claim(), tree_at("/claim"));
    EXPECT_TRUE(read_saved_state() == content) << size;
  }
}

TEST_F(RepositoryTest, OnlyChangedChunksAreSent) {
  put("database", noise(32 * kChunk));
  std::string state = noise(8 * kChunk);
  ASSERT_TRUE(back_up_claim() && back_up(state));
  s3.traffic = 0;
  ASSERT_TRUE(back_up_claim());
  EXPECT_LT(s3.traffic, 50'000u);
  ASSERT_TRUE((*disk.open("/claim/database", port::OpenMode::kReadWrite))->write_at(kChunk, "new"));
  s3.traffic = 0;
  ASSERT_TRUE(back_up_claim());
  EXPECT_LT(s3.traffic, 2 * kChunk);
  EXPECT_EQ(read_claim(), tree_at("/claim"));
  s3.traffic = 0;
  ASSERT_TRUE(back_up(state.insert(0, "a row shifts all others")));
  EXPECT_LT(s3.traffic, 2 * kChunk);
}

TEST_F(RepositoryTest, AChunkThatChangesDuringTheUploadIsTakenAtTheInstant) {
  put("database", noise(4 * kChunk));
  std::string at_the_instant;
  writers.of_pod = [] {};
  on_node_reply = [&](Step step, std::string&) {
    if (step == Step::kCapture) at_the_instant = tree_at("/claim");
    put("database", noise(4 * kChunk));
  };
  ASSERT_TRUE(back_up_claim());
  EXPECT_EQ(read_claim(), at_the_instant);
}

TEST_F(RepositoryTest, RetentionFreesTheSpaceOfExpiredBackups) {
  for (int i = 0; i < 8; ++i) {
    put("file", noise(8 * kChunk));
    ASSERT_TRUE(back_up_claim());
  }
  EXPECT_EQ(ids_of(kClaimSeries).size(), 2u);
  EXPECT_LT(stored_bytes(), 17 * kChunk);
  EXPECT_EQ(read_claim(), tree_at("/claim"));
}

TEST_F(RepositoryTest, AnOutageAtAnyRequestLeavesWholeBackupsAndNoLastingGarbage) {
  options.retention.last = 1;
  put("kept", noise(kChunk));
  put("replaced", noise(4 * kChunk));
  ASSERT_TRUE(back_up_claim());
  const std::string older = tree_at("/claim");
  const auto before = s3.objects;
  put("replaced", noise(4 * kChunk));
  const std::string newer = tree_at("/claim");
  int cut = 1;
  for (bool was_reached = true; was_reached; ++cut) {
    s3.objects = before;
    memory = {};
    s3.outage_begin = s3.requests + cut;
    s3.outage_end = INT32_MAX;
    const bool has_succeeded = back_up_claim().has_value();
    was_reached = s3.requests >= s3.outage_begin;
    s3.outage_end = 0;
    const std::string found = read_claim();
    EXPECT_TRUE(found == newer || (found == older && !has_succeeded)) << cut << found;
    for (int day = 0; day < 2; ++day) {
      memory = {};
      ASSERT_TRUE(back_up_claim(kDay * 2)) << cut;
      EXPECT_EQ(report_of_round.problem, "") << cut;
    }
    EXPECT_EQ(read_claim(), newer) << cut;
    EXPECT_LT(stored_bytes(), 6 * kChunk) << cut;
  }
  EXPECT_GT(cut, 20);
}

TEST_F(RepositoryTest, AShortOutageOnlyRepeatsARequest) {
  s3.outage_begin = 6;
  s3.outage_end = 16;
  ASSERT_TRUE(back_up("state"));
  EXPECT_EQ(read_saved_state(), "state");
}

TEST_F(RepositoryTest, AnUploadThatIsDamagedOnItsWayReplacesNothing) {
  options.retention.last = 1;
  ASSERT_TRUE(back_up("good"));
  s3.corrupts = true;
  EXPECT_PRED2(contains, back_up("bad").error().message, "BadDigest");
  EXPECT_EQ(read_saved_state(), "good");
}

TEST_F(RepositoryTest, NoByteOfAnyObjectChangesUnnoticed) {
  ASSERT_TRUE(back_up("the state"));
  for (const char* folder : {"/snapshots/", "/index/"}) {
    std::string& bytes = s3.objects[keys_with(folder).at(0)].bytes;
    bytes[20] ^= 1;
    EXPECT_PRED2(contains, read_saved_state(), "is damaged") << folder;
    bytes[20] ^= 1;
  }
  for (const std::string& key : keys_with("/data/")) {
    const std::string intact = s3.objects[key].bytes;
    s3.objects[key].bytes[20] ^= 1;
    EXPECT_PRED2(contains, read_saved_state(), key + " is damaged");
    s3.objects[key].bytes.resize(20);
    EXPECT_PRED2(contains, read_saved_state(), key + " is damaged");
    s3.objects[key].bytes = intact;
  }
  EXPECT_EQ(read_saved_state(), "the state");
}

TEST_F(RepositoryTest, LaterBackupsDoNotRelyOnAPackThatASampleFoundMissing) {
  put("file", noise(2 * kChunk));
  ASSERT_TRUE(back_up_claim());
  std::erase_if(s3.objects, [](const auto& each) { return each.second.bytes.size() > kChunk; });
  EXPECT_PRED2(contains, read_claim(), "is missing");
  ASSERT_TRUE(back_up("state"));
  EXPECT_TRUE(report_of_round.has_found_damage);
  ASSERT_TRUE(back_up_claim());
  EXPECT_EQ(read_claim(), tree_at("/claim"));
}

TEST_F(RepositoryTest, ADamagedIndexThatTheCacheHidesIsRepaired) {
  for (int i = 0; i < 400; ++i)
    put(std::to_string(i), noise(8));
  ASSERT_TRUE(back_up_claim());
  const std::string key = keys_with("/index/").at(0);
  ASSERT_GT(s3.objects[key].bytes.size(), 12'000u);
  const auto damage = [&] {
    s3.objects[key].bytes.back() ^= 1;
    EXPECT_PRED2(contains, read_claim(), "is damaged");
  };
  damage();
  mark_damaged_files();
  ASSERT_TRUE(back_up_claim());
  EXPECT_EQ(read_claim(), tree_at("/claim"));
  EXPECT_TRUE(keys_with("/damaged/").empty());
  damage();
  for (int round = 0; round < 40 && contains(read_claim(), "is damaged"); ++round)
    ASSERT_TRUE(back_up_claim());
  EXPECT_EQ(read_claim(), tree_at("/claim"));
  damage();
  options.is_metered = false;
  ASSERT_TRUE(back_up_claim());
  EXPECT_EQ(read_claim(), tree_at("/claim"));
}

TEST_F(RepositoryTest, ALostIndexFileMakesNoPackAnOrphan) {
  put("file", noise(2 * kChunk));
  ASSERT_TRUE(back_up_claim());
  const std::string key = keys_with("/index/").at(0);
  const FakeS3::Object lost = s3.objects.extract(key).mapped();
  memory = {};
  ASSERT_TRUE(run({}, kDay * 3));
  EXPECT_PRED2(contains, report_of_round.warnings.at(0).second, "restic repair index");
  s3.objects[key] = lost;
  EXPECT_EQ(read_claim(), tree_at("/claim"));
}

TEST_F(RepositoryTest, AnObjectThatCannotBeReadForOneRoundCostsNoBackup) {
  put("folder/file", noise(2 * kChunk));
  ASSERT_TRUE(back_up_claim());
  const std::string pack = keys_with("/data/").at(0);
  const std::string orphan =
      pack.substr(0, pack.find("/data/")) + "/data/11/" + std::string(64, '1');
  s3.objects[orphan] = {"left by a power cut", s3.now};
  const auto before = s3.objects;
  const std::vector<std::string> keys = keys_with("/");
  for (size_t round = 0; round < 4 * keys.size(); ++round) {  // A round's sample is random.
    const std::string& key = keys[round % keys.size()];
    s3.objects = before;
    memory = {};
    ASSERT_TRUE(disk.remove_tree("/data/cache"));
    s3.unavailable_key = key;
    s3.now = s3.now + kDay * 3;
    static_cast<void>(back_up("state"));
    s3.unavailable_key.clear();
    EXPECT_EQ(read_claim(), tree_at("/claim")) << key;
  }
}

TEST_F(RepositoryTest, TheDataOfLostSnapshotsAreKeptForAWeek) {
  put("file", noise(2 * kChunk));
  ASSERT_TRUE(back_up_claim());
  const auto snapshot = *s3.objects.find(keys_with("/snapshots/").at(0));
  const auto back_up_after = [this](int days) {
    memory = {};
    s3.now = s3.now + kDay * days;
    ASSERT_TRUE(back_up("state"));
  };
  s3.objects.erase(snapshot.first);
  back_up_after(3);
  back_up_after(6);
  ASSERT_EQ(report_of_round.warnings.size(), 1u);
  EXPECT_PRED2(contains, report_of_round.warnings[0].second, "had data but no snapshots");
  s3.objects.insert(snapshot);
  EXPECT_EQ(read_claim(), tree_at("/claim"));

  s3.objects.erase(snapshot.first);
  back_up_after(2);
  EXPECT_TRUE(report_of_round.warnings.empty());
  EXPECT_LT(stored_bytes(), kChunk);
}

TEST_F(RepositoryTest, TheFilesThatOnlyResticNeedsAreWrittenAgain) {
  ASSERT_TRUE(back_up("state"));
  const std::string config = keys_with("/config").at(0);
  const std::string key = keys_with("/keys/").at(0);
  s3.objects[config].bytes.clear();
  s3.objects[key].bytes[9] ^= 1;
  memory = {};
  ASSERT_TRUE(back_up("state"));
  EXPECT_NE(s3.objects[config].bytes, "");
  EXPECT_EQ(keys_with("/keys/").size(), 1u);
  EXPECT_FALSE(s3.objects.contains(key));
}

TEST_F(RepositoryTest, NothingExpiresWhileABackupIsBeingRead) {
  options.retention.last = 1;
  ASSERT_TRUE(back_up("being read"));
  Opened opened(*this, {});
  ASSERT_TRUE(opened.catalog.load());
  BackupReader reader(opened.catalog, opened.catalog.backups().back());
  reader.hold_retention();
  ASSERT_TRUE(back_up("newer"));
  EXPECT_EQ(*node::read_whole(**reader.open(), 100), "being read");
  s3.now = s3.now + minutes(10);  // The reader was killed.
  ASSERT_TRUE(back_up("newest"));
  EXPECT_EQ(ids_of(kStateSeries).size(), 1u);
}

TEST_F(RepositoryTest, AnEndedLeaseThatCannotBeRemovedHidesNoReader) {
  ASSERT_TRUE(back_up("state"));
  Opened opened(*this, {});
  ASSERT_TRUE(opened.catalog.load());
  Repository& repository = opened.catalog.current().repository;
  const ReaderLease lease(repository);
  s3.objects[repository.path_of("readers/", Id())] = {"2000-01-01T00:00:00Z\n", s3.now};
  s3.refused_method = "DELETE";
  EXPECT_TRUE(ReaderLease::is_any_held(repository).value());
}

TEST_F(RepositoryTest, ManyBackupsDoNotMakeEachRoundCostly) {
  options.retention.last = 0;
  for (int i = 0; i < 300; ++i) {
    if (i == 200) s3.traffic = 0;
    put("file", i < 200 ? std::to_string(i) : "unchanged");
    ASSERT_TRUE(back_up_claim());
  }
  EXPECT_LT(s3.traffic / 100, 25'000u);
  EXPECT_EQ(ids_of(kClaimSeries).size(), 300u);
}

TEST_F(RepositoryTest, BackupsContinueWithoutTheRightToDelete) {
  s3.refused_method = "DELETE";
  for (const char* state : {"1", "2", "3", "4"}) {
    ASSERT_TRUE(back_up(state));
    EXPECT_EQ(report_of_round.problem, "");
    EXPECT_EQ(read_saved_state(), state);
  }
  EXPECT_TRUE(report_of_round.may_not_delete);
  EXPECT_EQ(keys_with("/index/").size(), 4u);
}

TEST_F(RepositoryTest, EmptyBackupsNeitherAgeOutNorHideTheLastOneWithData) {
  put("file", "precious");
  const std::string with_data = tree_at("/claim");
  const Backup good = *back_up_claim();
  ASSERT_TRUE(disk.remove("/claim/file"));
  for (int i = 0; i < 4; ++i)
    ASSERT_TRUE(back_up_claim(kDay * 30));
  EXPECT_PRED2(contains, report_of_round.warnings.at(0).second,
               "accept-shrink=" + rfc3339(good.time));
  EXPECT_PRED2(contains, read_claim(), "much smaller");
  EXPECT_EQ(read_claim(good.id), with_data);
  accepted_shrinks[kClaimSeries] = good.time;
  ASSERT_TRUE(back_up_claim());
  EXPECT_TRUE(report_of_round.warnings.empty());
  EXPECT_EQ(ids_of(kClaimSeries).size(), 2u);
}

TEST_F(RepositoryTest, TheOnlyBackupIsDeletedOnlyByForce) {
  Task deletion{.kind = Task::Kind::kDelete, .backup_id = back_up("first")->id};
  const std::string second = back_up("second")->id;
  ASSERT_TRUE(run(deletion));
  deletion.backup_id = second;
  EXPECT_PRED2(contains, run(deletion).error().message, "--force");
  EXPECT_EQ(read_saved_state(), "second");
  deletion.is_forced = true;
  ASSERT_TRUE(run(deletion));
  EXPECT_TRUE(keys_with("/data/").empty());
}

TEST_F(RepositoryTest, AClaimThatIsCreatedAgainDoesNotAgeOutItsPredecessor) {
  put("file", "before");
  const std::string before = tree_at("/claim");
  const std::string id = back_up_claim()->id;
  claim_uid = "second";
  put("file", "after!");
  for (int i = 0; i < 4; ++i)
    ASSERT_TRUE(back_up_claim());
  EXPECT_PRED2(contains, read_claim(), "created again");
  EXPECT_EQ(read_claim(id), before);
}

TEST_F(RepositoryTest, AFormerKeyOpensNoNewBackupAndKeepsItsLastOne) {
  const std::string before = back_up("before")->id;
  use_keys("ba");
  for (int i = 0; i < 3; ++i)
    ASSERT_TRUE(back_up("rotated"));
  use_keys("c");
  options.cluster = 2;
  ASSERT_TRUE(back_up("of another cluster"));
  use_keys("ba");
  EXPECT_EQ(read_saved_state(), "rotated");
  use_keys("a");
  EXPECT_EQ(ids_of(kStateSeries), std::vector{before});
  EXPECT_PRED2(contains, read_saved_state(), "needs a newer secrets.key");
  EXPECT_EQ(read_saved_state(before), "before");
  use_keys("d");
  EXPECT_PRED2(contains, read_saved_state(), "--secrets-key");
}

TEST_F(RepositoryTest, NumbersAndNotClocksOrderTheBackups) {
  ASSERT_TRUE(back_up("1") && back_up("2"));
  s3.now = s3.now + minutes(-5'000'000);
  ASSERT_TRUE(back_up("3"));
  EXPECT_EQ(read_saved_state(), "3");
}

TEST_F(RepositoryTest, ANodeCannotStoreOtherBytesUnderAChecksum) {
  put("file", noise(100));
  on_node_reply = [](Step step, std::string& reply) {
    if (step == Step::kFetch && !reply.empty()) reply.back() ^= 1;
  };
  EXPECT_PRED2(contains, back_up_claim().error().message, "wrong checksum");
  on_node_reply = [](Step step, std::string& reply) {
    if (step == Step::kFetch) reply.clear();
  };
  EXPECT_PRED2(contains, back_up_claim().error().message, "lacks a part");
  EXPECT_TRUE(ids_of(kClaimSeries).empty());
}

TEST_F(RepositoryTest, AnswersWithoutEndFail) {
  s3.lists_without_end = true;
  EXPECT_EQ(back_up("x").error().code, Code::kTooLarge);
  s3.endless = "x";
  EXPECT_EQ(back_up("x").error().code, Code::kTimeout);
  s3.endless.resize(10'000);
  EXPECT_EQ(back_up("x").error().code, Code::kCorrupt);
}

}  // namespace
}  // namespace coracle::backup
