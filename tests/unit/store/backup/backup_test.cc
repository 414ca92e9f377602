// SPDX-License-Identifier: GPL-2.0-or-later
// Backup files and the stream of rows in them.
#include "store/backup/backup.h"

#include "store/backup/fence.h"
#include "store/disk/damage.h"
#include "store/replication/roster.h"
#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

struct BackupFileTest : StoredState {
  std::unique_ptr<RowStream> stream() {
    return RowStream::open(kDatabase, disk.sqlite_vfs(), state->memtable(), state->key_digest(),
                           pins)
        .value();
  }
  static Result<std::string> bytes_of(std::unique_ptr<SnapshotSource> source) {
    std::string bytes;
    for (std::string chunk; TRY(source->next(chunk));)
      bytes += chunk;
    return bytes;
  }
  std::string backup() {
    head.applied = {3, state->applied()};
    return bytes_of(make_backup(head, stream())).value();
  }
  Result<BackupFile> open(const std::string& bytes) {
    TRY(disk.write_file("/backup", bytes, 0600));
    return BackupFile::open(disk, "/backup");
  }
  Result<RecoveryReport> restore(const std::string& bytes) {
    return TRY(open(bytes)).restore(options, vault, disk, {});
  }
  Applied restored_state() {
    return Writer::open("/restored/state.db", disk.sqlite_vfs()).value()->applied().value().value();
  }

  std::shared_ptr<StreamPins> pins = std::make_shared<StreamPins>();
  BackupHead head{
      unix_time(1000), 7, {}, Roster::founded(7, {1, "m1", {"192.0.2.1:1"}, {}}).encode(), {}};
  StoreOptions options{"/restored", 4096, 4};
};

TEST_F(BackupFileTest, AStreamHoldsTheRowsOfItsStartHoweverItIsCut) {
  put("a");
  put("a");
  restart();
  std::unique_ptr<RowStream> rows = stream();
  put("b");
  flush_rows();
  const std::string bytes = bytes_of(std::move(rows)).value();
  EXPECT_EQ(pins->streams, 0u);
  RowDecoder decoder;
  for (const char byte : bytes) {
    decoder.add({&byte, 1});
    RowFields row;
    if (decoder.next(row).value()) {
      EXPECT_EQ(std::tuple(row.key, row.create_rev, row.mod_rev, row.revisions),
                std::tuple(key_of_map("a"), 2u, 3u, 2u));
    }
  }
  EXPECT_TRUE(decoder.complete() && decoder.rows() == 1);
  RowFields row;
  EXPECT_FALSE(decoder.next(row).value());
  decoder.add("x");
  EXPECT_FALSE(decoder.next(row));
  RowDecoder without_row;
  without_row.add(bytes.substr(bytes.size() - 40));
  EXPECT_FALSE(without_row.next(row));
  damage_row(key_of_map("a"));
  EXPECT_EQ(error_code(bytes_of(stream())), Code::kCorrupt);
}

TEST_F(BackupFileTest, TellsItsOriginAndHoldsAnEntryLargerThanAChunk) {
  for (int i = 0; i < 130; ++i)
    put(std::to_string(i));
  const std::string text = config_map("d", "large", std::string(100'000, 'x'));
  head.unapplied = {
      {3,
       132,
       {},
       raft::Payload(Mutation{Operation::kPut, 0, key_of_map("large"), text}.encode())}};
  BackupFile file = open(backup()).value();
  EXPECT_EQ(std::tuple(file.cluster(), file.created(), file.last_version()),
            std::tuple(7u, unix_time(1000), 132u));
  EXPECT_EQ(file.verify(nullptr).value(), 130u);
  const RecoveryReport report = restore(backup()).value();
  EXPECT_EQ(std::tuple(report.objects, report.first_version), std::tuple(131u, 132 + kVersionJump));
  const Applied applied = restored_state();
  EXPECT_EQ(std::tuple(applied.point.next_index, applied.point.term),
            std::tuple(report.first_version + 1, 4u));
  EXPECT_EQ(former_addresses("/restored", disk), std::vector<std::string>{"192.0.2.1:1"});
  EXPECT_FALSE(reset_was_interrupted("/restored", disk) || disk.stat("/restored/log"));
}

TEST_F(BackupFileTest, WhatIsNoUsableBackupIsRefusedByItsCause) {
  EXPECT_EQ(error_code(BackupFile::open(disk, kDirectory)), Code::kBadRequest);
  std::string bytes = backup();
  const Result<RecoveryReport> cut = restore(bytes.substr(0, bytes.size() - 1));
  EXPECT_TRUE(!cut && cut.error().message.starts_with("the backup is damaged"));
  EXPECT_TRUE(disk.list("/restored")->empty());
  bytes[8] = 3;
  EXPECT_EQ(error_code(open(bytes)), Code::kUnsupportedMediaType);
  bytes[8] = 0;
  EXPECT_EQ(error_code(open(bytes)), Code::kCorrupt);
  head.unapplied = {{3, 99}};
  EXPECT_EQ(error_code(open(backup())), Code::kCorrupt);
  head.unapplied.clear();
  head.roster = "no members";
  EXPECT_EQ(error_code(open(backup())), Code::kCorrupt);
}

TEST_F(BackupFileTest, SecretsAreVerifiedAndRestoredOnlyWithTheirKey) {
  vault.add(vault.new_key());
  const std::string key = api::storage_key(api::kSecret, "d", "s");
  const std::string sealed = vault.seal(key, object_text(api::kSecret, "s"));
  head.unapplied = {{3, 2, {}, raft::Payload(Mutation{Operation::kPut, 0, key, sealed}.encode())}};
  const std::string in_an_entry = backup();
  head.unapplied.clear();
  write(key, sealed);
  BackupFile file = open(backup()).value();
  EXPECT_TRUE(file.verify(&vault) && file.verify(nullptr));
  vault = {};
  EXPECT_FALSE(file.verify(&vault));
  EXPECT_TRUE(!file.restore(options, vault, disk, {}) && file.lacked_key());
  EXPECT_EQ(error_code(restore(in_an_entry)), Code::kCorrupt);
}

TEST_F(BackupFileTest, ARestoreThatReportsSuccessIsCompleteAfterAPowerCut) {
  put("a");
  head.unapplied = {
      {3, 3, {}, raft::Payload(Mutation{Operation::kDelete, 2, key_of_map("a"), ""}.encode())}};
  const std::string bytes = backup();
  for (uint64_t step = 1;; ++step) {
    port_sim::World spare(step);
    port_sim::SimDisk& target = spare.machine().disk();
    ASSERT_TRUE(target.replace_file("/backup", bytes, 0600));
    const uint64_t fault = target.faults().io_error_at = target.platter().operations() + step;
    const bool is_restored = restore_store(options, target, "/backup").has_value();
    const bool has_struck = target.platter().operations() >= fault;
    target.faults() = {};
    if (is_restored) {
      target.power_off();
      target.power_on();
      EXPECT_FALSE(reset_was_interrupted("/restored", target)) << step;
      EXPECT_EQ(
          Reader::open("/restored/state.db", target.sqlite_vfs()).value()->count("/", "0").value(),
          0u)
          << step;
    }
    EXPECT_TRUE(is_restored || has_struck);
    if (!has_struck) break;
  }
}

TEST_F(BackupFileTest, AResetNeedsAStateAndAReadableMarker) {
  EXPECT_EQ(error_code(reset_store({"/"}, vault, disk)), Code::kNotFound);
  EXPECT_FALSE(disk.stat("/state.db"));
  EXPECT_EQ(error_code(reset_store({kDirectory}, vault, disk)), Code::kNotFound);
  ASSERT_TRUE(restore(backup()) && disk.write_file("/restored/resetting", "?", 0600));
  EXPECT_EQ(error_code(reset_store(options, vault, disk)), Code::kCorrupt);
}

TEST_F(BackupFileTest, TheNewestFormerAddressesAreKeptOnce) {
  ASSERT_TRUE(add_former_addresses("/", {"a", "b"}, disk) &&
              add_former_addresses("/", {"c", "a"}, disk));
  EXPECT_EQ(former_addresses("/", disk), (std::vector<std::string>{"c", "a", "b"}));
}

}  // namespace
}  // namespace coracle::store
