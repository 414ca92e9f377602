// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/database.h"

#include "store/disk/damage.h"
#include "store/disk/rebuild.h"
#include "store/disk/shrinker.h"
#include "store/disk/state_files.h"
#include "store/replication/roster.h"
#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

struct FirstRows final : RowSink {
  bool on_row(const RowFields& row) override {
    seen += join({std::to_string(row.id), ":", row.value, row.intact ? " " : "! "});
    return --wanted > 0;
  }
  int wanted = 2;
  std::string seen;
};

struct DatabaseTest : StoredState {
  void commit_identity() {
    Applied about = applied();
    about.roster = Roster::founded(7, {3, "m", {}, {}}).encode();
    ASSERT_TRUE(writer->begin() && writer->set_identity({7, 3}) && writer->commit(about));
  }
  // Leaves that many bytes of the file unused.
  void free_bytes(size_t bytes) {
    const std::string value(bytes, 'x');
    ASSERT_TRUE(writer->begin() && writer->put({"k", value}) && writer->remove("k") &&
                writer->commit(applied()) && writer->checkpoint());
  }
  Result<> rebuild() {
    state.reset();
    reader.reset();
    writer.reset();
    return rebuild_database(kDirectory, disk);
  }
  bool exists(const std::string& name) { return disk.stat("/store/" + name).has_value(); }
};

TEST_F(DatabaseTest, DamagedMetadataIsNotTakenForANewDatabase) {
  EXPECT_FALSE(writer->applied().value() || writer->identity().value());
  EXPECT_EQ(reader->keys_witness().value(), "");
  commit_identity();
  sql("UPDATE meta SET v = zeroblob(20) WHERE k IN (2, 3)");
  EXPECT_EQ(error_code(writer->applied()), Code::kCorrupt);
  EXPECT_EQ(error_code(writer->identity()), Code::kCorrupt);
}

TEST_F(DatabaseTest, ALaterFormatIsRefusedAndIsNoDamage) {
  sql("UPDATE meta SET v = 3 WHERE k = 1");
  EXPECT_EQ(error_code(Writer::open(kDatabase, disk.sqlite_vfs())), Code::kUnsupportedMediaType);
  sql("UPDATE meta SET v = 65538 WHERE k = 1");
  EXPECT_EQ(error_code(Writer::open(kDatabase, disk.sqlite_vfs())), Code::kCorrupt);
}

TEST_F(DatabaseTest, OpeningAnExistingDatabaseWritesNothing) {
  const uint64_t before = disk.platter().operations();
  EXPECT_EQ(Writer::open(kDatabase, disk.sqlite_vfs()).value()->bytes_used(), writer->bytes_used());
  EXPECT_EQ(disk.platter().operations(), before);
}

TEST_F(DatabaseTest, ACommitWithoutADigestOfTheKeysKeepsTheLastOne) {
  ASSERT_TRUE(writer->begin() && writer->commit({{1, 1}, {}, {}, "digest"}));
  ASSERT_TRUE(writer->begin() && writer->commit({{1, 2}, {}, {}}));
  EXPECT_EQ(reader->keys_witness().value(), "digest");
}

TEST_F(DatabaseTest, AMergeKeepsTheLaterRowAndTheTableIsReadInTheOrderOfCreation) {
  ASSERT_TRUE(writer->begin());
  EXPECT_TRUE(writer->merge({"z", "new", 1, 5}).value());
  EXPECT_FALSE(writer->merge({"z", "old", 1, 4}).value());
  ASSERT_TRUE(writer->put({.key = "b", .value = "bad", .intact = false}) &&
              writer->put({"a", "third"}));
  EXPECT_FALSE(writer->remove("absent").value());
  ASSERT_TRUE(writer->commit(applied()));
  FirstRows rows;
  ASSERT_TRUE(reader->scan_table(rows));
  EXPECT_EQ(rows.seen, "1:new 2:bad! ");
  FirstRows by_id;
  EXPECT_FALSE(reader->get_by_id(9, std::nullopt, by_id).value());
  ASSERT_TRUE(reader->get_by_id(1, std::nullopt, by_id) && reader->get_by_id(1, "other", by_id));
  EXPECT_EQ(by_id.seen, "0:new 0:new! ");
  EXPECT_FALSE(reader->is_misindexed("z").value());
}

TEST_F(DatabaseTest, ACheckpointIsIncompleteWhileAnOlderStateIsRead) {
  ASSERT_TRUE(reader->begin() && reader->contains("/"));
  put("a");
  const FlushOutcome outcome = flush_rows();
  EXPECT_TRUE(outcome.result && outcome.committed && !outcome.durable);
  EXPECT_GT(writer->wal_pages(), 0u);
  EXPECT_FALSE(reader->contains(key_of_map("a")).value());
  reader->end();
  EXPECT_TRUE(writer->checkpoint().value());
  EXPECT_EQ(writer->wal_pages(), 0u);
}

TEST_F(DatabaseTest, OnlyAFlushThatMustBeDurableSyncs) {
  for (const Durability durability :
       {Durability::kWal, Durability::kLater, Durability::kCheckpoint}) {
    const uint64_t syncs = disk.platter().syncs();
    put("a");
    const bool is_durable = durability != Durability::kLater;
    EXPECT_EQ(flush_rows(durability).durable, is_durable);
    EXPECT_EQ(disk.platter().syncs() > syncs, is_durable);
  }
  const uint64_t operations = disk.platter().operations();
  EXPECT_TRUE(flush(*writer, nullptr, {{1, 99}, {}, {}}, Durability::kLater).result);
  EXPECT_EQ(disk.platter().operations(), operations);
}

TEST_F(DatabaseTest, AFlushWithAnyFailedOperationIsNotDurable) {
  for (const Durability durability : {Durability::kWal, Durability::kCheckpoint}) {
    for (uint64_t step = 1;; ++step) {
      disk.faults().io_error_at = disk.platter().operations() + step;
      const FlushOutcome outcome = flush(*writer, nullptr, {{1, step}, {}, {}}, durability);
      if (disk.platter().operations() < disk.faults().io_error_at) break;
      EXPECT_EQ(error_code(outcome.result), Code::kIo) << step;
      EXPECT_FALSE(outcome.durable) << step;
    }
  }
}

TEST_F(DatabaseTest, AFlushThatMissesTheRowOfADeletionIsRolledBack) {
  put("lost");
  restart();
  put("a");
  put("brief");
  remove("brief");
  remove("lost");
  sql("DELETE FROM object");
  const FlushOutcome outcome = flush_rows();
  EXPECT_FALSE(outcome.committed);
  EXPECT_EQ(error_code(outcome.result), Code::kCorrupt);
  ASSERT_TRUE(writer->begin() && writer->commit(applied()));
  EXPECT_FALSE(reader->contains(key_of_map("a")).value());
}

TEST_F(DatabaseTest, AReaderWhoseFileCannotBeOpenedFailsEveryRead) {
  put("a");
  EXPECT_EQ(error_code(reader->reopen("/absent/state.db")), Code::kIo);
  EXPECT_EQ(reader->contains("/").error().message, "the database is closed");
  EXPECT_FALSE(state->count(prefix, ""));
  EXPECT_EQ(error_code(state->find(api::kConfigMap, "d", "b")), Code::kIo);
  EXPECT_EQ(findings + state->damaged_rows(), 0u);
}

TEST_F(DatabaseTest, LittleUnusedSpaceIsGivenBackOnlyToAFullDisk) {
  Shrinker shrinker;
  free_bytes(200'000);
  const uint64_t size = disk.stat(kDatabase)->size;
  ASSERT_TRUE(shrinker.step(*writer, false));
  EXPECT_EQ(disk.stat(kDatabase)->size, size);
  disk.faults().capacity = disk.platter().bytes_used();
  ASSERT_TRUE(shrinker.step(*writer, true));
  EXPECT_EQ(disk.stat(kDatabase)->size, writer->bytes_used());
  EXPECT_FALSE(shrinker.wanted(*writer, true));
}

TEST_F(DatabaseTest, ShrinkingGoesOnUntilTheFileIsCut) {
  Shrinker shrinker;
  free_bytes(200'000);
  disk.faults().io_error_at = disk.platter().operations() + 1;
  EXPECT_EQ(error_code(shrinker.step(*writer, true)), Code::kIo);
  EXPECT_TRUE(shrinker.wanted(*writer, false));
  ASSERT_TRUE(reader->begin() && reader->contains("/") && shrinker.step(*writer, false));
  EXPECT_TRUE(shrinker.wanted(*writer, false));
  reader->end();
  ASSERT_TRUE(shrinker.step(*writer, false));
  EXPECT_FALSE(shrinker.wanted(*writer, false));
}

TEST_F(DatabaseTest, TheRemainsOfAStoreTellWhoItWas) {
  EXPECT_EQ(error_code(read_remains("/", disk)), Code::kNotFound);
  EXPECT_EQ(error_code(read_remains(kDirectory, disk)), Code::kCorrupt);
  commit_identity();
  const Joining remains = read_remains(kDirectory, disk).value();
  EXPECT_EQ(std::tuple(remains.cluster, remains.member, remains.members.at(0).name),
            std::tuple(7u, 3u, "m"));
}

TEST_F(DatabaseTest, ADirectoryThatIsSetAsideReplacesTheOneBefore) {
  for (const std::string file : {"/first", "/second"}) {
    ASSERT_TRUE(disk.make_directories("/a/b", 0700) && disk.write_file("/a/b" + file, "", 0600));
    ASSERT_TRUE(set_aside("/a/b", disk));
  }
  EXPECT_EQ(disk.list("/a/b.damaged").value(), std::vector<std::string>{"second"});
  EXPECT_TRUE(disk.platter().root().entries.at("a")->durable_entries.contains("b.damaged"));
  ASSERT_TRUE(forget_aside("/a/b", disk));
  EXPECT_FALSE(is_aside("/a/b", disk));
}

TEST_F(DatabaseTest, ARebuildKeepsTheOldFileOnlyIfARowIsLost) {
  put("a");
  put("b");
  restart();
  commit_identity();
  sql("INSERT INTO object VALUES(9, 'no key', 1, 1, 1, 0, 0, '')");
  ASSERT_TRUE(request_repair(kDirectory, "finding", disk) && rebuild());
  EXPECT_TRUE(check_no_repair_requested(kDirectory, disk));
  EXPECT_FALSE(exists("state.damaged.db") || exists("state.db"));
  run_sql(disk, "/store/state.2.db", "UPDATE object SET crc = 0 WHERE id = 1");
  ASSERT_TRUE(rebuild());
  EXPECT_TRUE(exists("state.damaged.db"));
  FirstRows rows;
  rows.wanted = 9;
  ASSERT_TRUE(Reader::open(kDatabase, disk.sqlite_vfs()).value()->scan_table(rows));
  EXPECT_EQ(rows.seen, "1:" + config_map("d", "b", "v") + " 2:! ");
}

TEST_F(DatabaseTest, ARebuildGivesUpWithoutAnIdentityOrWithTooManyDamagedRows) {
  EXPECT_EQ(rebuild().error().message, "its identity is lost");
  writer = Writer::open(kDatabase, disk.sqlite_vfs()).value();
  ASSERT_TRUE(writer->begin() && writer->set_identity({7, 3}) && writer->commit({}));
  sql("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4097) "
      "INSERT INTO object SELECT i, i, 1, 1, 1, 0, 0, '' FROM n");
  const Result<> rebuilt = rebuild();
  ASSERT_FALSE(rebuilt);
  EXPECT_EQ(rebuilt.error().message, "too many of its rows are damaged");
  EXPECT_TRUE(exists("state.db") && !exists("state.2.db"));
}

TEST_F(DatabaseTest, TheNameOfTheCurrentFileIsRepairedOnlyIfThereIsOneState) {
  ASSERT_TRUE(disk.write_file("/store/current", "rotten", 0600) &&
              disk.write_file("/store/state.2.db", "", 0600));
  EXPECT_EQ(error_code(current_state(kDirectory, disk)), Code::kCorrupt);
  EXPECT_TRUE(exists("state.db") && exists("state.2.db"));
  ASSERT_TRUE(disk.remove("/store/state.2.db") && current_state(kDirectory, disk));
  EXPECT_EQ(disk.read_file("/store/current", 64).value(), "state.db");
}

}  // namespace
}  // namespace coracle::store
